//! Serves one client: reads its commands, gives its session what that needs, and writes the replies.

use std::io;
use std::time::Duration;

use leasehold_store::pending::join_all;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::backend::Backend;
use super::limits::{COMMAND_TIMEOUT, IDLE_TIMEOUT};
use super::resp::{Frame, decode, error};
use super::session::{Need, Session};
use super::stream::{CHUNK_BYTES, Input, Stream};

/// Delay after a wrong password, to slow down guessing.
const WRONG_PASSWORD_DELAY: Duration = Duration::from_secs(1);
/// How often a subscriber's connection looks for events.
const EVENTS_EVERY: Duration = Duration::from_millis(200);
/// Maximum bytes of an incomplete command from an unauthenticated client.
const UNAUTHENTICATED_BYTES_MAX: usize = 16 * 1024;
/// About what a word of a queued command takes in memory beside its bytes.
const WORD_BYTES: usize = 160;

pub(super) struct Connection<'a, S> {
    stream: Stream<'a, S>,
    session: Session,
    backend: &'a Backend,
    /// Replies that are not sent yet.
    out: Vec<u8>,
    /// About the memory of the commands that were received last.
    input_bytes: usize,
    /// When the client loses its place, unless it logs in: connections are scarce.
    login_deadline: Option<Instant>,
}

impl<'a, S: AsyncRead + AsyncWrite> Connection<'a, S> {
    pub(super) fn new(stream: Stream<'a, S>, session: Session, backend: &'a Backend) -> Self {
        Self { stream, session, backend, out: Vec::new(), input_bytes: 0, login_deadline: None }
    }

    /// Serves the client until either side closes the connection.
    pub(super) async fn serve(mut self) -> io::Result<()> {
        let mut received = Vec::new();
        let last_words = loop {
            match self.receive(&mut received).await? {
                Input::Open => {}
                Input::Closed => return Ok(()),
                Input::Overflowed => {
                    break Some(
                        "ERR the pipeline is too long: this server has no more memory for commands that wait for clients to \
                         read replies. This command and the later ones were not run. Send fewer at a time".into()
                    );
                }
            }
            let decoded = self.queue_commands(&mut received);
            if !self.run_commands().await? {
                break None;
            }
            if let Err(reason) = decoded {
                break Some(reason);
            }
            if !self.session.is_logged_in() && received.len() > UNAUTHENTICATED_BYTES_MAX {
                break Some("ERR Protocol error: unauthenticated bulk length".into());
            }
            self.send().await?;
        };
        if let Some(reason) = last_words {
            self.session.reply(error(&reason), &mut self.out);
        }
        self.send().await?;
        self.stream.close().await
    }

    async fn receive(&mut self, received: &mut Vec<u8>) -> io::Result<Input> {
        let deadline = match self.login_deadline()? {
            Some(deadline) => deadline,
            None if !received.is_empty() => Instant::now() + COMMAND_TIMEOUT,
            None if self.session.is_subscribed() => return self.publish_until_input(received).await,
            None => Instant::now() + IDLE_TIMEOUT,
        };
        timeout_at(deadline, self.stream.receive(received)).await?
    }

    async fn publish_until_input(&mut self, received: &mut Vec<u8>) -> io::Result<Input> {
        loop {
            self.session.publish(&mut self.out);
            self.send().await?;
            if let Ok(input) = timeout(EVENTS_EVERY, self.stream.receive(received)).await {
                return input;
            }
        }
    }

    /// Moves the whole commands in `received` to the session. Fails at the first thing that is no command.
    fn queue_commands(&mut self, received: &mut Vec<u8>) -> Result<(), String> {
        let mut taken = 0;
        self.input_bytes = received.len();
        while let Some((words, bytes)) = decode(&received[taken..])? {
            taken += bytes;
            self.input_bytes += words.len() * WORD_BYTES;
            self.session.push(words);
        }
        received.drain(..taken);
        if taken > 0 {
            received.shrink_to(2 * CHUNK_BYTES);
        }
        Ok(())
    }

    /// Runs the queued commands. Returns whether the connection stays open.
    async fn run_commands(&mut self) -> io::Result<bool> {
        while let Some(need) = self.session.step(&mut self.out) {
            self.login_deadline()?;
            match need {
                Need::Nothing => {}
                Need::Store(request, on_conflict) => {
                    let answer = self.backend.ask(request, on_conflict).await;
                    let is_sent_away = answer.is_err() && self.backend.sends_clients_away();
                    self.session.answer(answer, &mut self.out);
                    if is_sent_away {
                        return Ok(false);
                    }
                }
                Need::Each(requests) => {
                    let asked = requests
                        .into_iter()
                        .map(|(request, on_conflict)| self.backend.ask(request, on_conflict));
                    let answers = join_all(asked.collect()).await;
                    let is_sent_away =
                        answers.iter().any(Result::is_err) && self.backend.sends_clients_away();
                    self.session.answer_each(answers, &mut self.out);
                    if is_sent_away {
                        return Ok(false);
                    }
                }
                Need::Survey(survey) => match self.backend.survey(&survey).await {
                    Some(reply) => {
                        let is_sent_away =
                            matches!(reply, Frame::SimpleError { .. }) && self.backend.sends_clients_away();
                        self.session.reply(reply, &mut self.out);
                        if is_sent_away {
                            return Ok(false);
                        }
                    }
                    None => self.session.survey_by_pages(survey),
                },
                Need::Delay => sleep(WRONG_PASSWORD_DELAY).await,
            }
            if self.out.len() >= CHUNK_BYTES {
                self.send().await?;
            }
        }
        Ok(!self.session.is_over())
    }

    async fn send(&mut self) -> io::Result<()> {
        let held = self.out.len() + self.input_bytes;
        match self.login_deadline()? {
            Some(deadline) => timeout_at(deadline, self.stream.send(&self.out, held, false)).await??,
            None => self.stream.send(&self.out, held, true).await?,
        }
        self.out.clear();
        self.out.shrink_to(2 * CHUNK_BYTES);
        Ok(())
    }

    /// None while the client is logged in; an error once the deadline has passed.
    fn login_deadline(&mut self) -> io::Result<Option<Instant>> {
        if self.session.is_logged_in() {
            self.login_deadline = None;
            return Ok(None);
        }
        let now = Instant::now();
        let deadline = *self.login_deadline.get_or_insert(now + COMMAND_TIMEOUT);
        if now < deadline { Ok(Some(deadline)) } else { Err(io::ErrorKind::TimedOut.into()) }
    }
}
