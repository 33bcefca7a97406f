//! The commands on all keys: SCAN, KEYS, DBSIZE and FLUSHDB, each by pages of the store.

use std::sync::Arc;

use leasehold_store::kv::{Action, Change, Entry, Query, Reply, Step};

use super::client::Client;
use super::cursors::Cursors;
use super::job::{Answer, Job, OnConflict, Progress, refusal};
use super::pipeline::Placement;
use super::resp::{Arguments, Frame, array, bulk, count, error, is, ok};
use super::task::{Failure, Request, SYNTAX_ERROR, integer};
use super::{info, pattern};

/// Maximum keys and bytes that KEYS returns.
pub(super) const KEYS_MAX: usize = 100_000;
pub(super) const KEYS_BYTES_MAX: usize = 8 << 20;
pub(super) const TOO_MANY_KEYS: &str = "ERR there are more than 100000 such keys, or 8 MiB of them: use SCAN";
/// How many keys one update of FLUSHDB deletes.
const FLUSHED_KEYS_MAX: u32 = 1024;

/// Asks for keys that may match a pattern.
fn page(pattern: &[u8], after: Option<Vec<u8>>, max: u32) -> (Request, OnConflict) {
    let prefix = pattern::prefix(pattern).to_vec();
    (Request::Query(Query::Scan { prefix, after, max, values: false }), OnConflict::Wait)
}

/// The key after which the next page begins; none if this is the last.
fn end_of(entries: &[(Vec<u8>, Entry)], more: bool) -> Option<Vec<u8>> {
    entries.last().filter(|_| more).map(|(key, _)| key.clone())
}

fn matching(pattern: &[u8], entries: Vec<(Vec<u8>, Entry)>) -> impl Iterator<Item = Vec<u8>> {
    entries.into_iter().map(|(key, _)| key).filter(|key| pattern::matches(pattern, key))
}

fn finish(reply: Frame, client: &Client, out: &mut Vec<u8>) -> Progress {
    client.write(reply, out);
    Progress::Finished
}

/// The arguments of SCAN.
#[derive(Debug)]
pub(super) struct Scan {
    cursor: u64,
    pattern: Vec<u8>,
    count: u32,
    wants_strings: bool,
}

impl Scan {
    pub(super) fn parse(mut words: Arguments) -> Result<Self, Failure> {
        let cursor = String::from_utf8(words.remove(0)).ok().and_then(|cursor| cursor.parse().ok());
        let cursor = cursor.ok_or("ERR invalid cursor")?;
        let mut scan = Self { cursor, pattern: b"*".to_vec(), count: 10, wants_strings: true };
        let mut words = words.into_iter();
        while let Some(option) = words.next() {
            let value = words.next().ok_or(SYNTAX_ERROR)?;
            match option.to_ascii_lowercase().as_slice() {
                b"match" => scan.pattern = pattern::check(value)?,
                b"count" if integer(&value)? > 0 => {
                    scan.count = integer(&value)?.try_into().unwrap_or(u32::MAX);
                }
                b"type" => scan.wants_strings = is(&value, "string"),
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(scan)
    }

    /// The job that reads the page, or else the reply.
    pub(super) fn resume(self, cursors: &Arc<Cursors>) -> Result<ScanPage, Frame> {
        if !self.wants_strings {
            return Err(array(vec![bulk("0"), array(Vec::new())]));
        }
        let after = cursors.key(self.cursor);
        if self.cursor != 0 && after.is_none() {
            return Err(error(
                "ERR invalid cursor: continue a SCAN on the server where it began, before the cursor expires",
            ));
        }
        Ok(ScanPage { scan: self, after, cursors: Arc::clone(cursors) })
    }
}

#[derive(Debug)]
pub(super) struct ScanPage {
    scan: Scan,
    after: Option<Vec<u8>>,
    cursors: Arc<Cursors>,
}

impl Job for ScanPage {
    fn request(&mut self) -> (Request, OnConflict) {
        page(&self.scan.pattern, self.after.take(), self.scan.count)
    }

    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress {
        let Ok(Reply::Scanned { entries, more, .. }) = answer else {
            return finish(error(&refusal(answer)), client, out);
        };
        self.cursors.retire(self.scan.cursor);
        let cursor = end_of(&entries, more).map_or(0, |end| self.cursors.remember(end));
        let found = matching(&self.scan.pattern, entries).map(bulk).collect();
        finish(array(vec![bulk(cursor.to_string()), array(found)]), client, out)
    }
}

/// A query about the whole store.
#[derive(Debug)]
pub(super) enum Survey {
    /// KEYS, with its pattern.
    Keys(Vec<u8>),
    /// DBSIZE.
    Size,
    Info(info::Sections),
}

/// Answers a [`Survey`] from pages that are read at different moments. For a store that cannot show a single one.
#[derive(Debug)]
pub(super) struct PagedSurvey {
    survey: Survey,
    after: Option<Vec<u8>>,
    found: Vec<Frame>,
    bytes: usize,
}

impl PagedSurvey {
    pub(super) fn new(survey: Survey) -> Self {
        Self { survey, after: None, found: Vec::new(), bytes: 0 }
    }
}

impl Job for PagedSurvey {
    fn request(&mut self) -> (Request, OnConflict) {
        match &self.survey {
            Survey::Keys(pattern) => page(pattern, self.after.take(), u32::MAX),
            Survey::Size | Survey::Info(_) => page(b"", None, 0),
        }
    }

    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress {
        let reply = match (&self.survey, answer) {
            (Survey::Keys(pattern), Ok(Reply::Scanned { entries, more, .. })) => {
                self.after = end_of(&entries, more);
                self.found
                    .extend(matching(pattern, entries).inspect(|key| self.bytes += key.len()).map(bulk));
                if self.found.len() > KEYS_MAX || self.bytes > KEYS_BYTES_MAX {
                    error(TOO_MANY_KEYS)
                } else if self.after.is_some() {
                    return Progress::Unfinished;
                } else {
                    array(std::mem::take(&mut self.found))
                }
            }
            (Survey::Size, Ok(Reply::Scanned { total, .. })) => count(total),
            (Survey::Info(sections), Ok(Reply::Scanned { total, .. })) => sections.reply(Some((total, None))),
            (Survey::Info(sections), _) => sections.reply(None),
            (_, other) => error(&refusal(other)),
        };
        finish(reply, client, out)
    }
}

/// FLUSHDB: lists a page of keys and deletes them, until there are no more. It is not atomic, so it goes group by group.
#[derive(Default, Debug)]
pub(super) struct Flush {
    /// The keys to delete next; if there are none, a page is due.
    listed: Vec<Step>,
    /// Those of the update under way.
    sent: Vec<Step>,
    /// None if there is one group.
    pub(super) placement: Option<Arc<dyn Placement>>,
    after: Option<Vec<u8>>,
    deleted: usize,
}

impl Flush {
    pub(super) fn parse(words: &Arguments) -> Result<Self, Failure> {
        match &words[..] {
            [] => Ok(Self::default()),
            [mode] if is(mode, "SYNC") || is(mode, "ASYNC") => Ok(Self::default()),
            _ => Err(SYNTAX_ERROR.into()),
        }
    }
}

impl Job for Flush {
    fn request(&mut self) -> (Request, OnConflict) {
        if self.listed.is_empty() {
            return page(b"", self.after.take(), FLUSHED_KEYS_MAX);
        }
        let each: Vec<_> = self.listed.chunks(1).collect();
        let groups =
            self.placement.as_ref().map(|placement| placement.group_of_each(&each)).unwrap_or_default();
        let mut of_key = groups.iter();
        self.sent = self.listed.extract_if(.., |_| of_key.next() == groups.first()).collect();
        (Request::Update(Change::steps(self.sent.clone())), OnConflict::Stay)
    }

    fn answer(&mut self, answer: Answer, client: &mut Client, out: &mut Vec<u8>) -> Progress {
        match answer {
            Ok(Reply::Scanned { entries, more, .. }) => {
                self.after = end_of(&entries, more);
                self.listed = entries.into_iter().map(|(key, _)| Step::new(key, Action::Delete)).collect();
            }
            Ok(Reply::Outcomes(outcomes)) => self.deleted += outcomes.len(),
            // Keys have moved.
            Ok(Reply::TooMuch) if self.placement.is_some() => self.listed.append(&mut self.sent),
            other if self.deleted == 0 => return finish(error(&refusal(other)), client, out),
            // The store's message would say that nothing was changed.
            _ => {
                let message = format!(
                    "UNKNOWN the store stopped answering after at least {} keys were deleted, and others may remain. \
                     Send the command again",
                    self.deleted
                );
                return finish(error(&message), client, out);
            }
        }
        if self.listed.is_empty() && self.after.is_none() {
            return finish(ok(), client, out);
        }
        Progress::Unfinished
    }
}
