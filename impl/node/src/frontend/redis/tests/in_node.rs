//! Sessions as the node's own listener makes them: with accounts, groups and Sentinel.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use leasehold_store::kv::{Change, Outcome, Reply, Step};
use spec::shard::GroupId;
use spec::{ServerId, ServerSet};

use super::Server;
use crate::config::{RedisAddress, RedisOrder};
use crate::frontend::redis::job::OnConflict;
use crate::frontend::redis::pipeline::Placement;
use crate::frontend::redis::sentinel::{Candidate, Sentinel};
use crate::frontend::redis::session::{Need, Session, Surroundings};
use crate::frontend::redis::task::Request;

/// A key's group is its first digit. Group 8 has other members than the rest, and group 9 no majority.
#[derive(Debug)]
struct Cluster;

impl Placement for Cluster {
    fn group_of_each(&self, lists: &[&[Step]]) -> Vec<Option<GroupId>> {
        lists
            .iter()
            .map(|steps| (steps.len() == 1).then(|| steps[0].key[0].wrapping_sub(b'0').into()))
            .collect()
    }

    fn joinable_with(&self, group: GroupId) -> BTreeSet<GroupId> {
        if group < 8 { 0..8 } else { group..9 }.collect()
    }
}

impl Candidate for Cluster {
    fn declines(&self) -> Option<&'static str> {
        None
    }

    fn others(&self) -> BTreeMap<ServerId, RedisAddress> {
        BTreeMap::new()
    }

    fn working_peers(&self) -> ServerSet {
        ServerSet::EMPTY
    }
}

fn session(roles: &[&str]) -> Session {
    session_with(roles, RedisOrder::Connection)
}

/// Each account is called like its role, and has the password `secret`.
fn session_with(roles: &[&str], order: RedisOrder) -> Session {
    let hash = "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b";
    let account =
        |role| toml::from_str(&format!("name = '{role}'\nrole = '{role}'\npassword_sha256 = '{hash}'"));
    let accounts = roles.iter().map(|role| account(role).unwrap()).collect();
    let sentinel = Sentinel::new(Arc::new(Cluster), "a.example:1".parse().unwrap(), false);
    Session::in_node(
        7,
        Arc::default(),
        Surroundings { accounts, placement: Arc::new(Cluster), order, sentinel },
    )
}

/// The first word of each reply to one pipeline.
fn codes(mut session: Session, commands: &str) -> String {
    let said = Server::default().say(&mut session, &commands.replace("; ", "\n"));
    said.split(' ').filter(|word| word.starts_with(['+', '-'])).collect::<Vec<_>>().join(" ")
}

#[test]
fn each_command_has_the_rights_that_the_commands_before_it_have_left() {
    let codes = |commands| codes(session(&["read-only", "read-write"]), commands);
    assert_eq!(
        codes("AUTH read-only secret; SET a 1; AUTH read-write secret; SET a 1"),
        "+OK -NOPERM +OK +OK"
    );
    assert_eq!(
        codes("AUTH read-write secret; SET a 1; AUTH read-only secret; SET a 1"),
        "+OK +OK +OK -NOPERM"
    );
    assert_eq!(
        codes("AUTH read-write secret; SET a 1; RESET; SET a 1; HELLO 3"),
        "+OK +OK +RESET -NOAUTH -NOAUTH"
    );
    assert_eq!(codes("HELLO 2 AUTH read-only secret; AUTH read-write wrong; FLUSHDB"), "-WRONGPASS -NOPERM");
    assert_eq!(
        codes("HELLO 2 AUTH read-write secret NOSUCH; SET a 1; SENTINEL MASTERS"),
        "-ERR -NOAUTH -NOAUTH"
    );
    assert_eq!(codes("AUTH read-write secret; MULTI; RESET; EXEC"), "+OK +OK +RESET -NOAUTH");
}

#[test]
fn without_accounts_only_the_default_user_logs_in() {
    assert_eq!(
        codes(session(&[]), "AUTH default x; AUTH x; AUTH ann x; RESET; PING"),
        "+OK -ERR -WRONGPASS +RESET +PONG"
    );
}

/// The keys of each request for a pipeline of SETs, with `|` between requests.
fn requests(keys: &str, has_conflicts: bool) -> String {
    let (mut session, mut out, mut requests) = (session(&[]), Vec::new(), Vec::new());
    keys.bytes().for_each(|key| session.push(vec![b"SET".into(), vec![key], b"v".into()]));
    while let Some(need) = session.step(&mut out) {
        if let Need::Store(Request::Update(Change::Transaction { steps, .. }), on_conflict) = need {
            requests.push(steps.iter().map(|step| char::from(step.key[0])).collect::<String>());
            let is_split = has_conflicts && on_conflict == OnConflict::Split;
            let reply =
                if is_split { Reply::TooMuch } else { Reply::Outcomes(vec![Outcome::Done; steps.len()]) };
            session.answer(Ok::<_, String>(reply), &mut out);
        }
    }
    assert_eq!(out, b"+OK\r\n".repeat(keys.len()));
    requests.join("|")
}

#[test]
fn a_pipeline_is_one_transaction_across_groups_where_that_is_faster_and_can_succeed() {
    assert_eq!(requests("0001122", false), "000|11|22");
    assert_eq!(requests("01201201", false), "01201201");
    assert_eq!(requests("00120120", true), "00120120|00|1|2|0|1|2|0");
    assert_eq!(requests("019012012", false), "0|1|9|012012");
    assert_eq!(requests("0120180808", false), "01201|8|0|8|0|8");
}

#[test]
fn in_order_by_key_all_groups_are_asked_at_once_and_the_replies_keep_their_order() {
    let (mut session, mut out, mut rounds) = (session_with(&[], RedisOrder::Key), Vec::new(), Vec::new());
    for command in [
        "APPEND 1a v",
        "APPEND 0b v",
        "APPEND 9c v",
        "APPEND 1d v",
        "APPEND 0e v",
        "DEL 0f 1g",
        "APPEND 0h v",
    ] {
        session.push(command.split(' ').map(Vec::from).collect());
    }
    while let Some(need) = session.step(&mut out) {
        let Need::Each(requests) = need else { continue };
        let letters = |(request, _)| match request {
            Request::Update(Change::Transaction { steps, .. }) => {
                steps.iter().map(|step| char::from(step.key[1])).collect()
            }
            other => panic!("{other:?}"),
        };
        let parts: Vec<String> = requests.into_iter().map(letters).collect();
        let answer = |part: &String| match &**part {
            "ad" => Ok(Reply::TooMuch),
            "c" => Err("CLUSTERDOWN".into()),
            _ => Ok(Reply::Outcomes(part.bytes().map(|it| Outcome::Number((it - b'a').into())).collect())),
        };
        session.answer_each(parts.iter().map(answer).collect(), &mut out);
        rounds.push(parts.join("+"));
    }
    assert_eq!(rounds, ["be+ad+c", "a", "d", "fg", "h"]);
    assert_eq!(String::from_utf8(out).unwrap().replace("\r\n", " "), ":0 :1 -CLUSTERDOWN :3 :4 :0 :7 ");
}

#[test]
fn a_client_of_sentinel_learns_the_address_and_may_subscribe_to_its_events() {
    let (mut server, mut session) = (Server::default(), session(&[]));
    let mut say = |commands: &str| server.say(&mut session, commands);
    assert_eq!(say("SENTINEL get-master-addr-by-name leasehold"), "*2 $9 a.example $1 1");
    assert_eq!(
        say("SENTINEL MASTER mymaster"),
        "-ERR No such master with that name: it is called 'leasehold'"
    );
    assert_eq!(say("SUBSCRIBE +switch-master\nPING"), "*3 $9 subscribe $14 +switch-master :1 *2 $4 pong $0");
    assert!(say("GET k").starts_with("-ERR Can't execute 'get'"));
    assert_eq!(say("UNSUBSCRIBE\nPING"), "*3 $11 unsubscribe $14 +switch-master :0 +PONG");
    assert!(say("HELLO 3\nPSUBSCRIBE [-+]sdown\nGET k").ends_with(">3 $10 psubscribe $9 [-+]sdown :1 _"));
}
