//! Seeded random commands, ordinary and odd. They avoid only what the manual lists as different.

use leasehold_engine::support::rng::Rng;

use crate::store::redis::resp::encode;

pub(super) type Words = Vec<Vec<u8>>;

const KEYS: &[&[u8]] =
    &[b"a", b"b", b"c", b"ab", b"k:1", b"k:2", b"k:10", b"^", b"]", b"a b", b"\r\n", b"\xff\0", b""];
const VALUES: &[&[u8]] = &[
    b"0",
    b"1",
    b"7",
    b"-3",
    b"41",
    b"x",
    b"",
    b"007",
    b"+5",
    b"-0",
    b" 1",
    b"1.5",
    b"it's \"x\"\\",
    b"\xff\0\r\n",
    b"9223372036854775807",
    b"9223372036854775806",
    b"-9223372036854775808",
    b"9223372036854775808",
];
/// None is a short lifetime: when that ends is a matter of timing.
const ODD_TIMES: &[&str] = &[
    "0",
    "-1",
    "x",
    "",
    "1.5",
    "007",
    "+5",
    "9223372036854775807",
    "-9223372036854775808",
    "9223372036854775808",
];
const RELEASE: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
const RELEASE_SHA1: &str = "e9f69f2beb755be68b5e456ee2ce9aadfbc4ebf4";
const RENEW: &str = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end";

/// Lifetimes are different multiples of this, so that no comparison depends on how much time has passed.
pub(super) const LIFETIME_UNIT_S: u64 = 10_000;
/// A prime: how many lifetimes there are before one repeats.
const LIFETIMES: u64 = 1_000_003;

// In a template, `key`, `value`, `seconds`, `millis` and `pattern` stand for a random one. A word with `?` is there half the time,
// and one with `...` up to three times. `|` separates alternatives, and `=` the words of one.

/// Commands that a pipeline joins.
const JOINED: &[&str] = &[
    "GET key",
    "GET key",
    "SET key value",
    "SET key value NX|XX|GET? EX=seconds|PX=millis|KEEPTTL|GET?",
    "SETNX key value",
    "SETEX key seconds value",
    "PSETEX key millis value",
    "GETSET key value",
    "GETDEL key",
    "GETEX key EX=seconds|PX=millis|PERSIST?",
    "MGET key key...",
    "MSET key value key=value...",
    "DEL|UNLINK|EXISTS key key...",
    "STRLEN|TYPE|PERSIST key",
    "INCR|DECR key",
    "INCRBY|DECRBY key 1|7|-3|0|9223372036854775807",
    "APPEND key value",
    "EXPIRE key seconds",
    "PEXPIRE key millis",
];
/// Those that need a round trip of their own, or none.
const OTHERS: &[&str] = &[
    "TTL|PTTL key",
    "TTL|PTTL key",
    "SET key value NX|XX|GET|KEEPTTL|EX=seconds|PX=millis|PERSIST...",
    "GETEX key EX=seconds|PX=millis|PERSIST|NX...",
    "INCRBY|DECRBY key value",
    "MSETNX key value key=value...",
    "EXPIRE key seconds NX|XX|GT|LT",
    "PEXPIRE key millis NX|XX|GT|LT NX|XX|GT|LT?",
    "EVAL release 1 key value",
    "EVAL renew 1 key value lifetime",
    "EVALSHA release-sha1|0|0123456789012345678901234567890123456789 1|9|-1|x key value",
    "PING|ECHO value?",
    "SELECT 0|x|00",
    "CLIENT GETNAME|ID|SETNAME=value|NOSUCH",
    "CONFIG GET nosuch|save",
    "NOSUCH value...",
    "MULTI",
    "MULTI",
    "EXEC",
    "EXEC",
    "EXEC",
    "DISCARD|UNWATCH",
];
const NOT_IN_MULTI: &[&str] = &[
    "KEYS pattern",
    "SCAN 0 COUNT 100000|100000|100000|0|x MATCH=pattern? TYPE=string|TYPE=hash?",
    "DBSIZE",
    "HELLO 2|3|3|4|x SETNAME=value|AUTH=default=value?",
    // No wrong user: within a pipeline, Redis 8.8 does not answer a failed AUTH at all.
    "AUTH default value",
    "SCRIPT LOAD=release|LOAD=renew|EXISTS=release-sha1=0",
];
/// From Redis 8.4 on.
const WITH_IFEQ: &[&str] = &["SET key value NX|GET? IFEQ=value GET|EX=seconds?", "DELEX key IFEQ=value?"];

pub(super) struct Generator {
    rng: Rng,
    has_ifeq: bool,
    lifetimes: u64,
}

impl Generator {
    pub(super) fn new(seed: u64, has_ifeq: bool) -> Self {
        Self { rng: Rng::seeded(seed), has_ifeq, lifetimes: 0 }
    }

    pub(super) fn below(&mut self, limit: usize) -> usize {
        usize::try_from(self.rng.below(limit as u64)).unwrap()
    }

    fn pick<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }

    /// Empties the store, and loads the script that is called by its hash. Each server must be told that by itself.
    pub(super) fn first_commands(&mut self) -> Vec<Words> {
        ["FLUSHDB SYNC|ASYNC?", "SCRIPT LOAD release"].map(|template| self.expand(template, false)).into()
    }

    /// A long pipeline of ordinary commands.
    pub(super) fn ordinary(&mut self, length: usize) -> Vec<Words> {
        let command = |_| {
            let template = self.pick(JOINED);
            self.expand(template, false)
        };
        (0..length).map(command).collect()
    }

    /// Commands of every kind. `is_in_multi` is the connection's state, before and after.
    pub(super) fn mixed(&mut self, length: usize, is_in_multi: &mut bool) -> Vec<Words> {
        let mut commands = Vec::new();
        while commands.len() < length {
            let templates = match self.below(100) {
                0 => &["RESET"],
                1..6 => {
                    commands.push(vec![b"WATCH".to_vec(), self.pick(KEYS).to_vec()]);
                    continue;
                }
                6..16 if !*is_in_multi => NOT_IN_MULTI,
                16..20 if self.has_ifeq => WITH_IFEQ,
                20..60 => OTHERS,
                _ => JOINED,
            };
            let (template, is_odd) = (self.pick(templates), self.rng.percent(20));
            let mut words = self.expand(template, is_odd);
            // What a script does with missing arguments, and how far a scan gets without COUNT, is not Redis' to say.
            if is_odd && !template.starts_with("EVAL") && !template.starts_with("SCAN") {
                match self.below(4) {
                    0 => words.truncate(1 + self.below(words.len())),
                    1 => words.push(b"extra".into()),
                    _ => {}
                }
            }
            match (words[0].as_slice(), words.len()) {
                (b"MULTI", 1) => *is_in_multi = true,
                (b"EXEC", _) | (b"DISCARD" | b"RESET", 1) => *is_in_multi = false,
                _ => {}
            }
            if self.rng.percent(20) {
                words[0].make_ascii_lowercase();
            }
            commands.push(words);
            // Redis 7.0 keeps the name from a HELLO that then fails.
            if is_odd && template.starts_with("HELLO") {
                commands.push(self.expand("CLIENT SETNAME known", false));
            }
        }
        commands
    }

    fn expand(&mut self, template: &str, is_odd: bool) -> Words {
        let mut words = Vec::new();
        for part in template.split(' ') {
            let (part, times) = match (part.strip_suffix('?'), part.strip_suffix("...")) {
                (Some(part), _) => (part, self.below(2)),
                (_, Some(part)) => (part, self.below(4)),
                _ => (part, 1),
            };
            for _ in 0..times {
                let alternative = self.pick(&part.split('|').collect::<Vec<_>>());
                words.extend(alternative.split('=').map(|word| self.word(word, is_odd)));
            }
        }
        words
    }

    fn word(&mut self, name: &str, is_odd: bool) -> Vec<u8> {
        match name {
            "key" => self.pick(KEYS).into(),
            "value" => self.pick(VALUES).into(),
            "seconds" | "millis" if is_odd && self.rng.percent(70) => self.pick(ODD_TIMES).into(),
            "seconds" | "millis" | "lifetime" => {
                self.lifetimes = (self.lifetimes + 618_034) % LIFETIMES;
                let unit = if name == "seconds" { LIFETIME_UNIT_S } else { 1000 * LIFETIME_UNIT_S };
                ((self.lifetimes + 1) * unit).to_string().into()
            }
            "pattern" => {
                let pattern: Vec<u8> = (0..self.below(6)).map(|_| self.pick(b"**??abk:1[]^-\\")).collect();
                if pattern.iter().all(|&byte| byte == b'*') { b"*".into() } else { pattern }
            }
            "release" => RELEASE.into(),
            "release-sha1" => RELEASE_SHA1.into(),
            "renew" => RENEW.into(),
            literal => literal.into(),
        }
    }

    /// Appends a command as an array or inline, sometimes after something that is ignored.
    pub(super) fn encode(&mut self, words: &Words, to: &mut Vec<u8>) {
        if self.rng.percent(2) {
            to.extend(self.pick(&["\n", "\r\n", " \t\r\n", "*0\r\n", "*-1\r\n"]).bytes());
        }
        if self.rng.percent(70) {
            return encode(words, to);
        }
        for word in words {
            let is_text = word.iter().all(|byte| byte.is_ascii_graphic() && !b"\"'\\".contains(byte));
            let quoted = match self.below(3) {
                0 if is_text && !word.is_empty() => word.escape_ascii().to_string(),
                1 if is_text => format!("'{}'", word.escape_ascii()),
                _ => format!("\"{}\"", word.escape_ascii()),
            };
            to.extend(quoted.bytes().chain(self.pick(&[" ", " ", "\t", "  "]).bytes()));
        }
        to.pop();
        to.extend(self.pick(&["\n", "\r\n"]).bytes());
    }

    /// An inline ECHO with random quotes and escapes, or an array with a wrong line.
    pub(super) fn perhaps_malformed(&mut self) -> Vec<u8> {
        if self.rng.percent(15) {
            let lines =
                ["*x", "*", "*01", "*+1", "*1\r\n:1", "*1\r\n$x", "*1\r\n$-1", "*1\r\n$04", "*1\r\n$", "*-7"];
            return format!("{}\r\n", self.pick(&lines)).into();
        }
        let text: Vec<u8> = (0..self.below(9)).map(|_| self.pick(b"\"\"''\\\\x4an \t\r\x0b")).collect();
        [b"ECHO ", &text[..], b"\n"].concat()
    }
}
