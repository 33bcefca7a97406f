mod in_node;

use std::assert_matches;
use std::sync::Arc;

use leasehold_engine::host::switch_of_store;
use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::clock::millis;
use leasehold_store::kv::{Reply, Store};
use spec::{LocalTime, ServerId, Slot};

use super::*;

/// A store, and how many requests it has had.
#[derive(Default)]
struct Server {
    store: Store,
    updates: u64,
    queries: u64,
}

impl Server {
    /// A store whose first update was the switch, as in any new cluster.
    fn switched() -> Self {
        let mut server = Self { updates: 1, ..Self::default() };
        server.store.apply(Slot(1), &switch_of_store().0);
        server
    }

    fn serve(&mut self, session: &mut Session) -> String {
        let mut out = Vec::new();
        while let Some(request) = session.next(&mut out) {
            let reply = match request {
                Request::Update(update) => {
                    self.updates += 1;
                    self.store.change(Slot(self.updates), &update)
                }
                Request::Query(query) => {
                    self.queries += 1;
                    Reply::decode(&self.store.query(&query.encode())).unwrap()
                }
            };
            session.answer(Ok::<_, String>(reply), &mut out);
        }
        String::from_utf8(out).unwrap().replace("\r\n", " ").trim_end().to_owned()
    }

    /// Runs commands, one per line, and returns the replies.
    fn say(&mut self, session: &mut Session, commands: &str) -> String {
        for line in commands.lines() {
            session.push(line.split_whitespace().map(|word| word.as_bytes().to_vec()).collect());
        }
        self.serve(session)
    }

    /// Advances the time by `by` milliseconds.
    fn pass(&mut self, now: &mut i64, by: i64) {
        for _ in 0..2 {
            if let Some(tick) = self.store.pass_time(ServerId(0), LocalTime(0) + millis(*now)) {
                self.updates += 1;
                self.store.apply(Slot(self.updates), &tick);
            }
            *now += by;
        }
        *now -= by;
    }
}

fn session() -> Session {
    Session::new(7, Arc::default())
}

/// Each line is a command and its expected RESP2 reply.
fn check(transcript: &str) {
    let (mut server, mut session) = (Server::default(), session());
    for line in transcript.lines().map(str::trim).filter(|line| !line.is_empty()) {
        let (command, expected) = line.split_once(" -> ").unwrap();
        assert_eq!(server.say(&mut session, command), expected, "{command}");
    }
}

#[test]
fn commands_are_answered_as_redis_does() {
    check(
        "PING -> +PONG
        ping hello -> $5 hello
        ECHO a -> $1 a
        SELECT 0 -> +OK
        GET k -> $-1
        SET k 1 -> +OK
        get k -> $1 1
        SET k 2 NX -> $-1
        SET k 2 XX GET -> $1 1
        SET k 3 IFEQ 1 -> $-1
        SET k 3 IFEQ 2 -> +OK
        SET new 1 NX GET -> $-1
        STRLEN k -> :1
        TYPE k -> +string
        TYPE none -> +none
        INCR k -> :4
        INCRBY k 10 -> :14
        DECRBY k 4 -> :10
        DECR k -> :9
        APPEND k x -> :2
        INCR k -> -ERR value is not an integer or out of range
        SET n 9223372036854775807 -> +OK
        INCR n -> -ERR increment or decrement would overflow
        INCRBY n +5 -> -ERR value is not an integer or out of range
        MSET a 1 b 2 -> +OK
        MGET a none b -> *3 $1 1 $-1 $1 2
        EXISTS a a none -> :2
        DEL a b none -> :2
        GETDEL k -> $2 9x
        GETDEL k -> $-1
        DELEX n IFEQ 5 -> :0
        DELEX n -> :1
        DELEX new IFEQ 1 -> :1
        DBSIZE -> :0",
    );
}

#[test]
fn what_is_not_there_is_refused_by_name_with_what_there_is() {
    check(
        "LPUSH l 1 -> -ERR unknown command 'LPUSH': Leasehold has strings, their lifetimes and transactions
        RENAME a b -> -ERR RENAME is not supported. Use SET and DEL between MULTI and EXEC
        SUBSCRIBE news -> -ERR SUBSCRIBE, except to Sentinel's events, is not supported. To follow changes, use `leasehold kv watch`
        SET k v EXAT 5 -> -ERR EXAT is not supported. Use EX or PX: the servers use no wall clock
        SET k v LOUD -> -ERR syntax error: 'LOUD' is none of NX, XX, IFEQ, EX, PX, KEEPTTL, GET
        SET k v EX 0 -> -ERR invalid expire time in 'set' command
        SET k v NX XX -> -ERR syntax error
        GET -> -ERR wrong number of arguments for 'get' command
        MSET a 1 b -> -ERR wrong number of arguments for 'mset' command
        SELECT 1 -> -ERR DB index is out of range: there is one database, 0
        EXPIRE k -9223372036854775808 -> -ERR invalid expire time in 'expire' command
        SET k v EX 9223372036854775807 -> -ERR invalid expire time in 'set' command
        SCAN 0 COUNT 0 -> -ERR syntax error
        HELLO 2 AUTH x -> -ERR Syntax error in HELLO option 'AUTH'
        SCAN 99 -> -ERR invalid cursor: continue a SCAN on the server where it began, before the cursor expires",
    );
}

#[test]
fn keys_expire_and_their_lifetimes_are_told() {
    let (mut server, mut session, mut now) = (Server::default(), session(), 0);
    server.pass(&mut now, 0);
    let mut say = |server: &mut Server, command: &str| server.say(&mut session, command);
    assert_eq!(say(&mut server, "SET k v EX 10\nTTL k\nPTTL k\nTTL none"), "+OK :10 :10000 :-2");
    server.pass(&mut now, 4000);
    assert_eq!(say(&mut server, "TTL k\nSET k w KEEPTTL\nPTTL k"), ":6 +OK :6000");
    assert_eq!(say(&mut server, "PERSIST k\nPERSIST k\nTTL k"), ":1 :0 :-1");
    assert_eq!(say(&mut server, "EXPIRE k 1\nPEXPIRE none 5\nSET k w\nTTL k"), ":1 :0 +OK :-1");
    assert_eq!(say(&mut server, "PEXPIRE k 5000"), ":1");
    server.pass(&mut now, 4999);
    assert_eq!(say(&mut server, "GET k"), "$1 w");
    server.pass(&mut now, 1);
    assert_eq!(say(&mut server, "GET k\nSET k v\nEXPIRE k 0\nGET k"), "$-1 +OK :1 $-1");
}

#[test]
fn a_transaction_is_one_update_and_fails_if_a_watched_key_was_changed() {
    let (mut server, mut ann, mut bob) = (Server::switched(), session(), session());
    let queued = "WATCH k none\nMULTI\nINCR k\nGET k\nPING\nSET x 1 NX\nSET x 2 NX";
    let said = "+OK +OK +QUEUED +QUEUED +QUEUED +QUEUED +QUEUED";
    server.say(&mut ann, "SET k 1");
    assert_eq!(server.say(&mut ann, queued), said);
    assert_eq!((server.updates, server.say(&mut ann, "EXEC")), (2, "*5 :2 $1 2 +PONG +OK $-1".into()));
    assert_eq!(server.updates, 3);
    for change in ["SET k 2", "EXPIRE k 5", "DEL k", "SET none 1", "SET none 1\nDEL none"] {
        server.say(&mut ann, "DEL none x\nSET k 2");
        assert_eq!(server.say(&mut ann, queued), said);
        server.say(&mut bob, change);
        assert_eq!(server.say(&mut ann, "EXEC\nGET x"), "*-1 $-1", "{change}");
    }
    server.say(&mut ann, "WATCH k\nEXEC");
    server.say(&mut bob, "SET k 3");
    assert_eq!(server.say(&mut ann, "MULTI\nGET k\nEXEC"), "+OK +QUEUED *-1");
    server.say(&mut ann, "WATCH k");
    server.say(&mut bob, "SET k 3");
    assert_eq!(server.say(&mut ann, "UNWATCH\nMULTI\nGET k\nEXEC"), "+OK +OK +QUEUED *1 $1 3");
    assert_eq!(
        server.say(
            &mut ann,
            "MULTI\nSET k 9\nNONSENSE\nEXEC\nGET k\nEXEC\nMULTI\nSET k 9\nDISCARD\nMULTI\nEXEC"
        ),
        "+OK +QUEUED -ERR unknown command 'NONSENSE': Leasehold has strings, their lifetimes and transactions \
         -EXECABORT Transaction discarded because of previous errors. $1 3 -ERR EXEC without MULTI \
         +OK +QUEUED +OK +OK *0"
    );
}

#[test]
fn no_transaction_runs_without_a_watch_that_has_failed() {
    let (mut server, mut session) = (Server::default(), session());
    session.push(vec!["WATCH".into(), "k".into()]);
    assert!(session.next(&mut Vec::new()).is_some());
    session.answer(Err("CLUSTERDOWN no majority"), &mut Vec::new());
    let (transaction, aborted) = ("MULTI\nSET k 1\nEXEC\nEXISTS k", "because a WATCH failed. :0");
    assert!(server.say(&mut session, transaction).ends_with(aborted));
    server.say(&mut session, &format!("WATCH {0} x{0}", "x".repeat(600_000)));
    assert!(server.say(&mut session, transaction).ends_with(aborted));
    assert!(server.say(&mut session, transaction).ends_with("+OK :1"));
}

#[test]
fn commands_that_are_sent_together_reach_the_store_together_and_are_answered_in_their_order() {
    let (mut server, mut session) = (Server::default(), session());
    let sets: String = (0..100).map(|key| format!("SET {key} {key}\n")).collect();
    assert_eq!(server.say(&mut session, &sets), ["+OK"; 100].join(" "));
    assert_eq!((server.updates, server.queries), (1, 0));
    assert_eq!(
        server.say(&mut session, "GET 1\nGET 2\nPING\nGET 3\nINCR 1\nGET 1"),
        "$1 1 $1 2 +PONG $1 3 :2 $1 2"
    );
    assert_eq!((server.updates, server.queries), (2, 1));
}

#[test]
fn answers_that_fit_no_message_together_are_asked_for_apart() {
    let (mut server, mut session) = (Server::default(), session());
    let long = "x".repeat(400_000);
    for key in ["a", "b", "c", "d"] {
        server.say(&mut session, &format!("SET {key} {long}"));
    }
    let all = server.say(&mut session, "GET a\nGET b\nGETDEL c\nGET d\nDBSIZE\nGET none");
    assert_eq!(all, format!("{}:3 $-1", format!("$400000 {long} ").repeat(4)));
    let refused =
        "-ERR the answer would be longer than 1 MiB, or there are more than 4096 keys. Nothing was changed";
    server.say(&mut session, &format!("SET c {long}"));
    assert_eq!(server.say(&mut session, "MGET a b c"), refused);
}

#[test]
fn a_connection_remembers_no_more_than_a_message_holds() {
    let (mut server, mut session) = (Server::default(), session());
    let long = "x".repeat(400_000);
    let refused = "-ERR a transaction has at most 1 MiB";
    for command in [format!("ECHO {long}"), format!("SET k {long}"), format!("DELEX k IFEQ {long}")] {
        let said =
            server.say(&mut session, &format!("MULTI\n{}PING\nEXEC", format!("{command}\n").repeat(3)));
        assert!(said.starts_with(&format!("+OK +QUEUED +QUEUED {refused}")), "{said}");
        assert!(said.ends_with("-EXECABORT Transaction discarded because of previous errors."), "{said}");
    }
    let watch = server.say(&mut session, &format!("WATCH a{long}\nWATCH b{long}\nWATCH c{long}\nUNWATCH"));
    assert_eq!(watch, "+OK +OK -ERR the watched keys are longer than 1 MiB: UNWATCH them +OK");
    let name = server.say(&mut session, &format!("CLIENT SETNAME {long}"));
    assert_eq!(name, "-ERR a client's name has at most 256 bytes");
    let keys: String = (0..24).map(|key| format!("SET {key}{long} 1\n")).collect();
    server.say(&mut session, &keys);
    assert!(server.say(&mut session, "KEYS *").ends_with("or 8 MiB of them: use SCAN"));
}

#[test]
fn cursors_of_long_keys_make_room_for_later_ones() {
    let cursors = Cursors::default();
    let [first, .., last] = [(); 17].map(|()| cursors.remember(vec![b'k'; 1 << 20]));
    assert_eq!((cursors.key(first), cursors.key(last).is_some()), (None, true));
}

#[test]
fn an_option_needs_its_value_and_a_value_is_no_option() {
    let said = Server::default().say(&mut Session::new(7, Arc::default()), "SCAN 0 MATCH");
    assert!(said.contains("ERR syntax error"), "{said}");
    let hello: Vec<_> = "HELLO 3 SETNAME auth AUTH ann secret".split(' ').map(Vec::from).collect();
    assert_eq!(credentials(&hello), Some((&b"ann"[..], &b"secret"[..])));
}

#[test]
fn a_scan_tells_every_key_that_matches_once() {
    let (mut server, cursors) = (Server::default(), Arc::<Cursors>::default());
    let [mut ann, mut bob] = [7, 8].map(|id| Session::new(id, Arc::clone(&cursors)));
    let sets: String = (0..100).map(|key| format!("SET key:{key} 1\n")).collect();
    server.say(&mut ann, &sets);
    let (mut cursor, mut found) = ("0".to_owned(), Vec::new());
    loop {
        std::mem::swap(&mut ann, &mut bob); // A pool gives out whichever connection is free.
        let page = server.say(&mut ann, &format!("SCAN {cursor} MATCH key:[1-3]* COUNT 7"));
        let words: Vec<_> = page.split(' ').filter(|word| !word.starts_with(['*', '$'])).collect();
        cursor = words[0].into();
        found.extend(words[1..].iter().map(|&word| word.to_owned()));
        if cursor == "0" {
            break;
        }
    }
    let mut expected: Vec<_> = (0..100).map(|key| format!("key:{key}")).collect();
    expected.retain(|key| key[4..].starts_with(['1', '2', '3']));
    expected.sort();
    assert_eq!(found, expected);
    let keys = server.say(&mut ann, "KEYS key:?");
    assert_eq!(keys.matches("key:").count(), 10, "{keys}");
    let long = "*a".repeat(129);
    let refused = "-ERR a pattern has at most 256 bytes";
    assert_eq!(server.say(&mut ann, &format!("KEYS {long}\nSCAN 0 MATCH {long}")), [refused; 2].join(" "));
}

#[test]
fn a_client_may_choose_resp3_and_is_told_who_speaks() {
    let (mut server, mut session) = (Server::default(), session());
    let hello = server.say(&mut session, "HELLO 2 AUTH ann secret SETNAME me\nCLIENT GETNAME\nCLIENT ID");
    assert!(hello.starts_with("*14 ") && hello.ends_with("$2 me :7"), "{hello}");
    let hello = server.say(&mut session, "GET k\nHELLO 3\nGET k\nWATCH k\nSET k 1\nMULTI\nGET k\nEXEC");
    assert!(hello.starts_with("$-1 %7 ") && hello.ends_with(" _ +OK +OK +OK +QUEUED _"), "{hello}");
    assert!(server.say(&mut session, "HELLO 4").starts_with("-NOPROTO"));
    assert_eq!(server.say(&mut session, "QUIT\nSET k 2"), "+OK");
    assert!(session.is_over());
}

#[test]
fn passwords_are_found_wherever_they_are_given() {
    let words = |line: &str| line.split(' ').map(|word| word.as_bytes().to_vec()).collect::<Vec<_>>();
    assert_eq!(credentials(&words("auth secret")), Some((&b"default"[..], &b"secret"[..])));
    assert_eq!(credentials(&words("AUTH ann secret")), Some((&b"ann"[..], &b"secret"[..])));
    assert_eq!(credentials(&words("HELLO 3 SETNAME x AUTH ann secret")), Some((&b"ann"[..], &b"secret"[..])));
    assert_eq!(credentials(&words("HELLO 3 AUTH ann")), None);
    assert_eq!(credentials(&words("GET AUTH")), None);
}

#[test]
fn the_scripts_of_locks_and_counters_are_understood_and_no_others() {
    let (mut server, mut session) = (Server::default(), session());
    let mut eval = |server: &mut Server, script: &str, arguments: &str| {
        let arguments = arguments.split(' ').map(|word| word.as_bytes().to_vec());
        session.push([b"EVAL".to_vec(), script.into()].into_iter().chain(arguments).collect());
        server.serve(&mut session)
    };
    let release = r#"if redis.call("GET", KEYS[1]) == ARGV[1] then
        return redis.call("DEL", KEYS[1]) else return 0 end"#;
    let mut other = Session::new(8, Arc::default());
    server.say(&mut other, "SET lock ann PX 100");
    let time_left = "if redis.call('get', KEYS[1]) == ARGV[1] then local pttl = redis.call('pttl', KEYS[1])
        return (pttl > 0) and pttl or 0 else return 0 end";
    let left = ["1 lock ann", "1 lock bob", "1 free ann"].map(|it| eval(&mut server, time_left, it));
    assert_eq!(left, [":100", ":0", ":0"]);
    let add = "return redis.call('INCRBY', KEYS[1], ARGV[1])";
    let add_if_exists = format!(
        "local exists = redis.call('EXISTS', KEYS[1]) if (exists == 1) then {add} else return false end"
    );
    assert_eq!(eval(&mut server, &add_if_exists, "1 hits 5"), server.say(&mut other, "GET hits"));
    assert_eq!(eval(&mut server, add, "1 hits 5"), ":5");
    assert_eq!(eval(&mut server, &add_if_exists, "1 hits -7"), ":-2");
    assert_eq!(eval(&mut server, release, "1 lock bob"), ":0");
    assert_eq!(eval(&mut server, release, "1 lock ann"), ":1");
    for arguments in ["0", "1 lock ann"] {
        assert!(eval(&mut server, "return 1", arguments).starts_with("-ERR Lua is not supported"));
    }
    let extend = "f335028e570b0f7f958d558097d9857b8dd9b09b";
    server.say(&mut other, "SET lock ann PX 100");
    assert_eq!(server.say(&mut other, &format!("EVALSHA {extend} 1 lock ann 50 0\nPTTL lock")), ":1 :150");
    assert_eq!(server.say(&mut other, &format!("EVALSHA {extend} 1 lock ann 50 1\nPTTL lock")), ":1 :50");
    assert_eq!(server.say(&mut other, &format!("EVALSHA {extend} 1 lock bob 50 1\nPTTL lock")), ":0 :50");
    for unknown in ["0 1 lock ann", &format!("{} 1 lock", "0".repeat(40))] {
        assert!(server.say(&mut other, &format!("EVALSHA {unknown}")).starts_with("-NOSCRIPT"));
    }
}

#[test]
fn who_may_only_read_changes_nothing_and_a_failure_is_told_to_each_command() {
    let (mut server, mut session) = (Server::default(), session());
    session.allow_writes(false);
    assert_eq!(server.say(&mut session, "SET k 1\nGET k"), "-NOPERM this client may only read $-1");
    session.push(vec![b"GET".to_vec(), b"a".to_vec()]);
    session.push(vec![b"GET".to_vec(), b"b".to_vec()]);
    let mut out = Vec::new();
    assert_matches!(session.next(&mut out), Some(Request::Query(_)));
    session.answer(Err("ERR the node\r\nstopped"), &mut out);
    assert_eq!(out, b"-ERR the node  stopped\r\n-ERR the node  stopped\r\n");
    assert_eq!(session.next(&mut out), None);
}

#[test]
fn commands_are_taken_off_once_they_are_whole_and_nothing_else_is_a_command() {
    let whole = b"*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n";
    for length in 0..whole.len() {
        assert_eq!(decode(&whole[..length]), Ok(None), "{length}");
    }
    let words = vec![b"GET".to_vec(), b"a\r\nb".to_vec()];
    assert_eq!(decode(&[&whole[..], b"*1"].concat()), Ok(Some((words, whole.len()))));
    assert_eq!(decode(b"PING  x\r\n"), Ok(Some((vec![b"PING".to_vec(), b"x".to_vec()], 9))));
    assert_eq!(decode(b"\r\n"), Ok(Some((Vec::new(), 2))));
    let deep = b"*1\r\n".repeat(100_000);
    for wrong in [&deep[..], b"*99999999\r\n", b"*1\r\n:1\r\n", b"*1\r\n$-1\r\n", b"*1\r\n$x\r\n"] {
        assert!(decode(wrong).unwrap_err().starts_with("ERR Protocol error"));
    }
    assert!(decode(&vec![b'x'; 3 << 20]).is_err());
    assert!(decode(&[&b"x ".repeat(10_000)[..], b"\r\n"].concat()).is_err());
}

#[test]
fn what_a_web_page_has_a_browser_send_is_refused_before_its_body() {
    for request in [
        "POST / HTTP/1.1\r\nHost: localhost:6379\r\n\r\nSET k v\r\n",
        "GET / HTTP/1.1\r\nhost: localhost:6379\r\n\r\nSET k v\r\n",
    ] {
        let mut rest = request.as_bytes();
        while let Ok(command) = decode(rest) {
            let (words, bytes) = command.expect("a refusal comes first");
            assert_ne!(words.concat(), b"SETkv", "{request}");
            rest = &rest[bytes..];
        }
    }
}

#[test]
fn a_script_is_known_by_its_own_hash_once_it_is_loaded() {
    let text =
        "if redis.call('get',KEYS[1])==ARGV[1] then return redis.call('del',KEYS[1]) else return 0 end";
    let hash = "b998f9dfb154cdbea8cda65ad5177aadf0e945a2"; // From `sha1sum`.
    let (mut server, mut ann, mut bob) = (Server::default(), session(), session());
    assert_eq!(server.say(&mut ann, &format!("SCRIPT EXISTS {hash}")), "*1 :0");
    ann.push(["SCRIPT", "LOAD", text].map(Vec::from).into());
    assert_eq!(server.serve(&mut ann), format!("$40 {hash}"));
    let release = format!("SET lock bob\nSCRIPT EXISTS {hash}\nEVALSHA {hash} 1 lock bob");
    assert_eq!(server.say(&mut bob, &release), "+OK *1 :1 :1");
    assert!(server.say(&mut ann, "SCRIPT LOAD return").starts_with("-ERR Lua is not supported"));
}

#[test]
fn an_inline_command_ends_at_its_line_feed_and_may_quote_words() {
    let words =
        |line: &[u8]| decode(line).map(|command| command.map(|(words, bytes)| (words.join(&b'|'), bytes)));
    assert_eq!(words(b"DEL a\nGET b\r\n"), Ok(Some((b"DEL|a".into(), 6))));
    assert_eq!(
        words(b"SET a\"b c\" '\\'\\n' \"\\x41\\n\" ''\n"),
        Ok(Some((b"SET|ab c|'\\n|A\n|".into(), 30)))
    );
    assert_eq!(words(b"*-1\r\n"), Ok(Some((Vec::new(), 5))));
    for line in [&b"SET a \"x\n"[..], b"SET a 'x'y\n"] {
        assert_eq!(words(line), Err("ERR Protocol error: unbalanced quotes in request".into()));
    }
}

#[test]
fn the_older_and_newer_forms_of_set_and_expire_work() {
    check(
        "SETNX k 1 -> :1
        SETNX k 2 -> :0
        SET k 2 XX XX -> +OK
        GETSET k 3 -> $1 2
        MSETNX new 1 k 1 -> :0
        MSETNX new 1 other 2 -> :1
        EXPIRE k 100 XX -> :0
        EXPIRE k 100 GT -> :0
        EXPIRE k 100 NX -> :1
        EXPIRE k 200 NX -> :0
        EXPIRE k 200 LT -> :0
        EXPIRE k 200 GT XX -> :1
        GETEX k PX 5000 -> $1 3
        TTL k -> :5
        GETEX k PERSIST -> $1 3
        EXPIRE k -1 LT -> :1
        EXPIRE k 5 LT -> :0
        SETEX k 7 v -> +OK
        TTL k -> :7
        PSETEX k 7 v -> +OK
        PTTL k -> :7
        FLUSHDB -> +OK
        DBSIZE -> :0",
    );
}

#[test]
fn a_precondition_sees_the_commands_before_it_and_is_decided_again_if_its_key_changes() {
    let (mut server, mut ann, mut bob) = (Server::default(), session(), session());
    let count = "MULTI\nINCR k\nEXPIRE k 60 NX\nMSETNX k 0 other 0\nEXEC";
    assert!(server.say(&mut ann, count).ends_with("*3 :1 :1 :0"));
    assert!(server.say(&mut ann, count).ends_with("*3 :2 :0 :0"));
    assert!(server.say(&mut ann, "MULTI\nSET k 5 IFEQ 2\nEXPIRE k 60 NX\nEXEC").ends_with("*2 +OK :1"));

    ann.push(["EXPIRE", "k", "100", "GT"].map(Vec::from).into());
    let Some(Request::Query(read)) = ann.next(&mut Vec::new()) else { panic!("it reads first") };
    ann.answer(Reply::decode(&server.store.query(&read.encode())), &mut Vec::new());
    server.say(&mut bob, "EXPIRE k 500");
    assert_eq!(server.say(&mut ann, "TTL k"), ":0 :500");
}

#[test]
fn only_what_redis_would_not_queue_or_we_cannot_run_aborts_a_transaction() {
    let (mut server, mut session) = (Server::default(), session());
    let mut exec =
        |command| server.say(&mut session, &format!("DEL b\nMULTI\n{command}\nSET b 1\nEXEC\nEXISTS b"));
    for command in
        ["INCRBY a x", "SET a 1 EX 0", "MULTI", "WATCH a", "UNWATCH", "CLIENT SETNAME a", "MSET a 1 b"]
    {
        assert!(exec(command).ends_with("+OK :1"), "{command}");
    }
    for command in ["GET", "SET a 1 EXAT 5", "EVAL return 0", "SELECT 1", "KEYS *", "FLUSHDB"] {
        assert!(exec(command).ends_with("previous errors. :0"), "{command}");
    }
    assert!(exec("EXEC x").ends_with("'exec' command +OK -ERR EXEC without MULTI :1"));
}

#[test]
fn flushdb_deletes_many_pages_and_says_so_if_it_stops_in_between() {
    let (mut server, mut session) = (Server::default(), session());
    let sets: String = (0..3000).map(|key| format!("SET {key} 1\n")).collect();
    server.say(&mut session, &sets);
    session.push(vec![b"FLUSHDB".into()]);
    let mut out = Vec::new();
    while let Some(request) = session.next(&mut out) {
        let answer = match request {
            _ if server.store.entries().count() < 3000 => Err("CLUSTERDOWN nothing was changed"),
            Request::Query(query) => Ok(Reply::decode(&server.store.query(&query.encode())).unwrap()),
            Request::Update(update) => Ok(server.store.change(Slot(100), &update)),
        };
        session.answer(answer, &mut out);
    }
    assert!(out.starts_with(b"-UNKNOWN the store stopped answering after at least 1024 keys were deleted"));
    assert_eq!(server.say(&mut session, "DBSIZE\nFLUSHDB\nDBSIZE"), ":1976 +OK :0");
}

#[test]
fn a_long_scan_displaces_the_cursor_of_no_other() {
    let cursors = Cursors::default();
    let waiting = cursors.remember(b"a".into());
    let last = (0..70_000).fold(0, |cursor, _| {
        cursors.retire(cursor);
        cursors.remember(b"b".into())
    });
    assert_eq!(cursors.key(waiting), Some(b"a".into()));
    assert!(cursors.key(last - 1).is_some(), "a client may retry");
}

#[test]
fn the_server_describes_itself_in_the_forms_that_clients_parse() {
    let (mut server, mut session) = (Server::default(), session());
    let mut say = |command: &str| server.say(&mut session, command);
    assert_eq!(say("CONFIG GET nosuch\nCONFIG GET appendo*"), "*0 *2 $10 appendonly $3 yes");
    assert!(say("HELLO 3").starts_with("%7 $6 server $9 leasehold $7 version "));
    assert_eq!(say("CONFIG GET APPENDONLY"), "%1 $10 appendonly $3 yes");
    assert_eq!(say("COMMAND COUNT"), format!(":{}", table::COMMANDS.len()));
    assert!(say("COMMAND INFO mset").starts_with("*1 *10 $4 mset :-3 *1 +write :1 :-1 :2"));
    assert_eq!(say("INFO replication"), "$48 # Replication role:master connected_slaves:0");
    let keyspace = info::Sections(vec![b"keyspace".into()]).reply(Some((2, Some(1))));
    assert_eq!(keyspace, resp::bulk("# Keyspace\r\ndb0:keys=2,expires=1,avg_ttl=0\r\n"));
}

#[test]
fn every_command_has_a_parser_and_is_in_the_manual_and_none_writes_for_a_reader() {
    let manual = std::fs::read_to_string(crate::frontend::in_checkout("docs/redis.md")).unwrap();
    for command in table::COMMANDS {
        assert!(manual.contains(&format!("`{}", command.name.to_ascii_uppercase())), "{}", command.name);
        for (arguments, may_write) in (0..6).flat_map(|arguments| [(arguments, true), (arguments, false)]) {
            let (mut server, mut session) = (Server::default(), session());
            server.say(&mut session, "SET 1 1");
            session.allow_writes(may_write);
            let said = server.say(&mut session, &format!("{}{}", command.name, " 1".repeat(arguments)));
            assert!(!said.is_empty() && !said.contains("no parser"), "{said}");
            assert!(may_write || server.updates == 1, "{}", command.name);
        }
    }
}
