//! One connection's state and pending commands. They run strictly in their order, with the rights that the client has by then.

use std::collections::VecDeque;
use std::fmt::Display;
use std::sync::Arc;

use leasehold_store::kv::{Action, Guard, Reply, Step};
use leasehold_transport::MESSAGE_BYTES_MAX;

use super::client::{Client, WrongPassword};
use super::command::{Command, parse, parse_for_sentinel};
use super::cursors::Cursors;
use super::job::{Answer, Job, OnConflict, Progress, refusal};
use super::keyspace::{PagedSurvey, Survey};
use super::pipeline::{Pipeline, Placement};
use super::resp::{Arguments, Frame, array, bulk, error, excerpt, is, ok, simple};
use super::scatter::Scatter;
use super::sentinel::Sentinel;
use super::subscriptions::Subscriptions;
use super::task::{Request, Task, request};
use super::transaction::{Multi, Part, Transaction, unchanged};
use crate::config::{RedisClient, RedisOrder};

/// The commands of a client that has not logged in, and those of a RESP2 client that has subscribed.
const BEFORE_LOGIN: &[&str] = &["AUTH", "HELLO", "QUIT", "RESET"];
const WHILE_SUBSCRIBED: &[&str] =
    &["SUBSCRIBE", "PSUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "PING", "QUIT", "RESET"];

/// The queue keeps room for so many commands. One long pipeline must not cost an idle connection megabytes.
const WAITING_KEPT: usize = 256;

/// What a session needs from its listener before it can go on.
#[derive(Debug)]
pub(super) enum Need {
    /// A command was run, and there may be more.
    Nothing,
    /// The result, through [`Session::answer`].
    Store(Request, OnConflict),
    /// The results of requests that may run side by side, through [`Session::answer_each`].
    Each(Vec<(Request, OnConflict)>),
    /// The reply, through [`Session::reply`]; or else [`Session::survey_by_pages`].
    Survey(Survey),
    /// A pause, to slow down the guessing of passwords.
    Delay,
}

/// What the node's own listener adds to a session.
#[derive(Debug)]
pub(super) struct Surroundings {
    pub(super) accounts: Arc<[RedisClient]>,
    pub(super) placement: Arc<dyn Placement>,
    pub(super) order: RedisOrder,
    pub(super) sentinel: Sentinel,
}

/// One connection. See the module documentation for usage.
#[derive(Debug)]
pub struct Session {
    client: Client,
    cursors: Arc<Cursors>,
    placement: Option<Arc<dyn Placement>>,
    order: RedisOrder,
    sentinel: Option<Sentinel>,
    joins_commands: bool,
    waiting: VecDeque<Waiting>,
    under_way: Option<UnderWay>,
    watched: Vec<Guard>,
    /// Whether a WATCH has failed. A client that pipelines it has not seen that, and relies on it.
    misses_watch: bool,
    multi: Option<Multi>,
    subscriptions: Subscriptions,
    is_over: bool,
}

#[derive(Debug)]
enum Waiting {
    Arguments(Arguments),
    Command(Command),
    AllowWrites(bool),
}

#[derive(Debug)]
enum UnderWay {
    Job(Box<dyn Job>),
    Scatter(Scatter),
    /// The read of these keys' revisions, by this action.
    Watch(Arguments, Action),
}

impl Session {
    /// A new session. `id` must be unique among connections.
    #[must_use]
    pub fn new(id: u64, cursors: Arc<Cursors>) -> Self {
        Self {
            client: Client::new(id, None),
            cursors,
            placement: None,
            order: RedisOrder::Connection,
            sentinel: None,
            joins_commands: true,
            waiting: VecDeque::new(),
            under_way: None,
            watched: Vec::new(),
            misses_watch: false,
            multi: None,
            subscriptions: Subscriptions::default(),
            is_over: false,
        }
    }

    pub(super) fn in_node(id: u64, cursors: Arc<Cursors>, surroundings: Surroundings) -> Self {
        let Surroundings { accounts, placement, order, sentinel } = surroundings;
        let client = Client::new(id, Some(accounts));
        Self { client, placement: Some(placement), order, sentinel: Some(sentinel), ..Self::new(id, cursors) }
    }

    /// Sets whether the client may write, for the commands that are queued from now on. The default is true. A listener that
    /// checks passwords must also notice RESET, which logs a client out.
    pub fn allow_writes(&mut self, may_write: bool) {
        self.waiting.push_back(Waiting::AllowWrites(may_write));
    }

    /// Disables batching of pipelined commands. For a store of several groups, where consecutive commands mostly go to different
    /// groups.
    pub fn join_nothing(&mut self) {
        self.joins_commands = false;
    }

    /// Queues a command from the client.
    pub fn push(&mut self, words: Arguments) {
        if !words.is_empty() {
            self.waiting.push_back(Waiting::Arguments(words));
        }
    }

    /// Queues, in order, the reply to a command that is not passed to [`Self::push`].
    pub fn say(&mut self, frame: Frame) {
        let is_error = matches!(frame, Frame::SimpleError { .. });
        let command = if is_error { Command::Reject(frame) } else { Command::Say(frame) };
        self.waiting.push_back(Waiting::Command(command));
    }

    /// Whether the client has quit. If so, close the connection once all replies are sent.
    #[must_use]
    pub fn is_over(&self) -> bool {
        self.is_over
    }

    pub(super) fn is_logged_in(&self) -> bool {
        self.client.is_logged_in()
    }

    pub(super) fn is_subscribed(&self) -> bool {
        !self.subscriptions.is_empty()
    }

    /// Runs queued commands until one needs the store, appending replies to `out`. Returns the next request, whose result must be
    /// passed to [`Self::answer`]; none if everything is answered.
    pub fn next(&mut self, out: &mut Vec<u8>) -> Option<Request> {
        loop {
            match self.step(out)? {
                Need::Store(request, _) => return Some(request),
                Need::Survey(survey) => self.survey_by_pages(survey),
                Need::Each(_) => unreachable!("only the node's own listener orders by key"),
                Need::Nothing | Need::Delay => {}
            }
        }
    }

    /// Runs or continues one command. None if everything is answered.
    pub(super) fn step(&mut self, out: &mut Vec<u8>) -> Option<Need> {
        Some(match &mut self.under_way {
            Some(UnderWay::Job(job)) => {
                let (request, on_conflict) = job.request();
                Need::Store(request, on_conflict)
            }
            Some(UnderWay::Scatter(scatter)) => Need::Each(scatter.requests()),
            Some(UnderWay::Watch(keys, action)) => {
                let looks = keys.iter().map(|key| Step::new(key.clone(), action.clone())).collect();
                Need::Store(request(Vec::new(), looks), OnConflict::Wait)
            }
            None => {
                let command = self.next_command()?;
                self.run(command, out)
            }
        })
    }

    /// Takes the result of the last request from [`Self::next`]: the store's reply, or an error message that begins with a code.
    /// Appends the replies for the client to `out`.
    pub fn answer(&mut self, answer: Result<Reply, impl Display>, out: &mut Vec<u8>) {
        match (self.under_way.take(), answer.map_err(|message| message.to_string())) {
            (Some(UnderWay::Job(mut job)), answer) => {
                if job.answer(answer, &mut self.client, out) == Progress::Unfinished {
                    self.under_way = Some(UnderWay::Job(job));
                }
            }
            (Some(UnderWay::Watch(keys, _)), Ok(Reply::Outcomes(outcomes))) => {
                self.watched.extend(keys.into_iter().zip(&outcomes).map(|(key, read)| unchanged(key, read)));
                self.reply(ok(), out);
            }
            // The leader has yet to be upgraded.
            (Some(UnderWay::Watch(keys, Action::Watch)), Ok(Reply::Malformed)) => {
                self.under_way = Some(UnderWay::Watch(keys, Action::Look));
            }
            (Some(UnderWay::Watch(..)), other) => {
                self.misses_watch = true;
                self.reply(error(&refusal(other)), out);
            }
            (None | Some(UnderWay::Scatter(_)), _) => {}
        }
    }

    pub(super) fn answer_each(&mut self, answers: Vec<Answer>, out: &mut Vec<u8>) {
        if let Some(UnderWay::Scatter(scatter)) = &mut self.under_way
            && scatter.answer(answers, &self.client, out) == Progress::Finished
        {
            self.under_way = None;
        }
    }

    /// Appends the new events that the client has subscribed to.
    pub(super) fn publish(&mut self, out: &mut Vec<u8>) {
        if let Some(text) = self.sentinel.as_mut().and_then(Sentinel::switch) {
            self.subscriptions
                .messages("+switch-master", &text)
                .into_iter()
                .for_each(|it| self.reply(it, out));
        }
    }

    /// Appends the reply to the command that is being run.
    pub(super) fn reply(&self, frame: Frame, out: &mut Vec<u8>) {
        self.client.write(frame, out);
    }

    pub(super) fn survey_by_pages(&mut self, survey: Survey) {
        self.begin(PagedSurvey::new(survey));
    }

    fn next_command(&mut self) -> Option<Command> {
        if self.waiting.is_empty() {
            self.waiting.shrink_to(WAITING_KEPT);
        }
        loop {
            match self.waiting.pop_front().filter(|_| !self.is_over)? {
                Waiting::Arguments(words) => return Some(self.admit(words)),
                Waiting::Command(command) => return Some(command),
                Waiting::AllowWrites(may_write) => self.client.allow_writes(may_write),
            }
        }
    }

    /// Parses a command, if the client may send it now.
    fn admit(&self, words: Arguments) -> Command {
        let is_among = |names: &[&str]| names.iter().any(|name| is(&words[0], name));
        if !self.client.is_logged_in() && !is_among(BEFORE_LOGIN) {
            return Command::Reject(error("NOAUTH Authentication required."));
        }
        if self.expects_only_messages() && !is_among(WHILE_SUBSCRIBED) {
            return Command::Reject(error(&format!(
                "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed \
                 in this context",
                excerpt(&words[0].to_ascii_lowercase())
            )));
        }
        match &self.sentinel {
            Some(sentinel) if sentinel.has_own_port => parse_for_sentinel(words),
            _ => parse(words, self.client.may_write()),
        }
    }

    /// In RESP2 a subscriber cannot tell replies from messages.
    fn expects_only_messages(&self) -> bool {
        self.is_subscribed() && self.client.speaks_resp2()
    }

    fn run(&mut self, command: Command, out: &mut Vec<u8>) -> Need {
        let reply = match (command, &mut self.multi) {
            (Command::Quit, _) => {
                self.is_over = true;
                ok()
            }
            (Command::Reset, _) => {
                self.client.reset();
                self.subscriptions = Subscriptions::default();
                self.end_transaction(simple("RESET"))
            }
            (Command::MalformedExec, _) => self.end_transaction(error(
                "EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command",
            )),
            (Command::Discard, Some(_)) => self.end_transaction(ok()),
            (Command::Exec, Some(_)) if self.misses_watch => {
                self.end_transaction(error("EXECABORT Transaction discarded because a WATCH failed."))
            }
            (Command::Exec, Some(_)) => {
                let watched = std::mem::take(&mut self.watched);
                match self.multi.take().and_then(|multi| multi.exec(watched)) {
                    Some(transaction) => return self.begin(transaction),
                    None => error("EXECABORT Transaction discarded because of previous errors."),
                }
            }
            (command, Some(multi)) => queue(multi, command),

            (Command::Say(frame) | Command::Reject(frame), None) => frame,
            (Command::Task(task), None) if task.precondition.is_some() => {
                return self.begin(Transaction::of(task));
            }
            (Command::Task(task), None) => {
                let pipeline = self.join(task);
                let Some(placement) = self.placement.as_ref().filter(|_| self.order == RedisOrder::Key)
                else {
                    return self.begin(pipeline);
                };
                self.under_way =
                    Some(UnderWay::Scatter(Scatter::new(pipeline.into_tasks(), Arc::clone(placement))));
                return Need::Nothing;
            }
            (Command::Scan(scan), None) => match scan.resume(&self.cursors) {
                Ok(page) => return self.begin(page),
                Err(reply) => reply,
            },
            (Command::Survey(survey), None) => return Need::Survey(survey),
            (Command::Flush(mut flush), None) => {
                flush.placement.clone_from(&self.placement);
                return self.begin(flush);
            }
            (Command::Multi, None) => {
                self.multi = Some(Multi::default());
                ok()
            }
            (Command::Exec, None) => error("ERR EXEC without MULTI"),
            (Command::Discard, None) => error("ERR DISCARD without MULTI"),
            (Command::Watch(keys), None) => {
                if self.watched_bytes(&keys) <= MESSAGE_BYTES_MAX {
                    self.under_way = Some(UnderWay::Watch(keys, Action::Watch));
                    return Need::Nothing;
                }
                self.misses_watch = true;
                error("ERR the watched keys are longer than 1 MiB: UNWATCH them")
            }
            (Command::Unwatch, None) => self.end_transaction(ok()),
            (Command::Ping(text), None) => match self.expects_only_messages() {
                true => array(vec![bulk("pong"), bulk(text.unwrap_or_default())]),
                false => pong(text),
            },
            (Command::Login(login), None) => {
                let Err(WrongPassword) = self.client.log_in(login, out) else { return Need::Nothing };
                self.reply(error("WRONGPASS invalid username-password pair or user is disabled."), out);
                return if self.client.needs_password() { Need::Delay } else { Need::Nothing };
            }
            (Command::Client(command), None) => self.client.run(command),
            (Command::Sentinel(question), None) => match &self.sentinel {
                Some(sentinel) if sentinel.is_closed() => {
                    self.is_over = true;
                    return Need::Nothing;
                }
                Some(sentinel) => sentinel.answer(question),
                None => error("ERR SENTINEL is not supported by this listener"),
            },
            (Command::Subscription(subscription), None) => {
                self.subscriptions.change(subscription).into_iter().for_each(|reply| self.reply(reply, out));
                return Need::Nothing;
            }
        };
        self.reply(reply, out);
        Need::Nothing
    }

    fn begin(&mut self, job: impl Job + 'static) -> Need {
        self.under_way = Some(UnderWay::Job(Box::new(job)));
        Need::Nothing
    }

    /// A pipeline of `first` and the tasks that follow it. No task changes the client, so the next command may be parsed early.
    fn join(&mut self, first: Task) -> Pipeline {
        let mut pipeline = Pipeline::new(first, self.placement.clone());
        while self.joins_commands
            && let Some(command) = self.next_command()
        {
            let pushed = match command {
                Command::Task(task) => pipeline.push(task).map_err(Command::Task),
                other => Err(other),
            };
            if let Err(later) = pushed {
                self.waiting.push_front(Waiting::Command(later));
                break;
            }
        }
        pipeline
    }

    /// Forgets the queued commands and the watched keys. Returns `reply`.
    fn end_transaction(&mut self, reply: Frame) -> Frame {
        self.multi = None;
        self.watched.clear();
        self.misses_watch = false;
        reply
    }

    /// The approximate size of the watched keys, with `more` added.
    fn watched_bytes(&self, more: &[Vec<u8>]) -> usize {
        let keys = self.watched.iter().map(|guard| &guard.key).chain(more);
        keys.map(|key| size_of::<Guard>() + key.len()).sum()
    }
}

/// Handles a command between MULTI and EXEC, and returns the reply.
fn queue(multi: &mut Multi, command: Command) -> Frame {
    match command {
        Command::Task(task) => multi.queue(Part::Task(task)),
        Command::Client(command) => multi.queue(Part::Client(command)),
        Command::Say(frame) => multi.queue(Part::Said(frame)),
        Command::Ping(text) => multi.queue(Part::Said(pong(text))),
        Command::Unwatch => multi.queue(Part::Said(ok())), // EXEC checks the keys first, and then forgets them anyway.
        Command::Multi => error("ERR MULTI calls can not be nested"),
        Command::Watch(_) => error("ERR WATCH inside MULTI is not allowed"),
        Command::Reject(frame) => multi.abort(frame),
        _ => multi.abort(error("ERR this command is not possible between MULTI and EXEC")),
    }
}

fn pong(text: Option<Vec<u8>>) -> Frame {
    text.map_or_else(|| simple("PONG"), bulk)
}
