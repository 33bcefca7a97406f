//! Injects faults into the traces of simulated servers. Each must be detected and located.

use std::borrow::Cow;

use leasehold_engine::support::clock::millis;
use leasehold_engine::trace::deeds::Deeds;
use leasehold_engine::trace::facts::HANDLERS;
use leasehold_engine::trace::files::{FRAME_HEADER_BYTES, Frames, preamble, seal};
use leasehold_engine::trace::judge::Judge;
use leasehold_engine::trace::replay::{Disk, ServerRun};
use leasehold_engine::trace::{Entry, Origin, Time, Verdict, Verifier, Violation, shorten};
use spec::{Durable, Input, Message, Record, ServerId, Span, View};

use super::scripted::{traces, traces_of_handover};

const SHORT_MS: i64 = 3_000;

/// A decoded trace file.
struct Opened {
    name: String,
    origin: (Origin, u64),
    entries: Vec<Entry<'static>>,
}

impl Opened {
    fn new((name, file): (String, Vec<u8>)) -> Self {
        let mut frames = Frames::new(&file).unwrap();
        let mut body = frames.next_body().unwrap().unwrap();
        let origin = frames.entry(&mut body).unwrap().unwrap();
        let mut entries = Vec::new();
        loop {
            while let Some(entry) = frames.entry(&mut body).unwrap() {
                entries.push(entry);
            }
            let Some(next) = frames.next_body().unwrap() else { break };
            body = next;
        }
        Self { name, origin, entries }
    }

    fn close(&self) -> Vec<u8> {
        let mut frame = vec![0; FRAME_HEADER_BYTES];
        shorten::write(&self.origin, &mut frame);
        for entry in &self.entries {
            shorten::write(entry, &mut frame);
        }
        seal(&mut frame);
        [&preamble()[..], &frame].concat()
    }

    fn after(&self, from: usize, is_it: impl Fn(&Entry<'_>) -> bool) -> usize {
        from + self.entries[from..].iter().position(is_it).expect("it happens in every run")
    }
}

fn verdict<'a>(files: impl IntoIterator<Item = &'a (String, Vec<u8>)>) -> Verdict {
    let mut verifier = Verifier::default();
    files.into_iter().for_each(|(name, file)| verifier.read(name, file).unwrap());
    verifier.end()
}

/// Applies `change` to the trace of a server that is not yet a leader, and returns the violation found.
fn found(change: impl FnOnce(&mut Opened)) -> Violation {
    let file = traces(1, SHORT_MS).swap_remove(1).swap_remove(0);
    let mut opened = Opened::new(file);
    change(&mut opened);
    let name = opened.name.clone();
    let verdict = verdict([&(name.clone(), opened.close())]);
    let [violation] = &verdict.violations[..] else { panic!("one is found: {verdict:?}") };
    assert_eq!((violation.server, &violation.file), (ServerId(1), &name));
    violation.clone()
}

#[needs::long]
#[test]
fn servers_that_did_what_their_handlers_said_are_verified_from_any_file_on() {
    let traces = traces(1, 40_000);
    let whole = verdict(traces.iter().flatten());
    assert!(whole.violations.is_empty() && whole.gaps.is_empty(), "{whole:?}");
    assert!(whole.servers == 3 && whole.inputs > 1_000 && whole.slots > 100 && whole.leases > 0, "{whole:?}");
    let files = traces.iter().map(Vec::len).min().unwrap();
    assert!(files > 2, "every server has begun another file: {files}");
    let later = verdict(traces.iter().flat_map(|files| &files[1..]));
    assert!(later.violations.is_empty() && later.gaps.is_empty(), "{later:?}");
    assert!(0 < later.inputs && later.inputs < whole.inputs, "{later:?}");
    let gap = verdict(traces.iter().flat_map(|files| [&files[0], &files[2]]));
    assert!(gap.violations.is_empty() && gap.gaps.len() == 3, "{gap:?}");
}

#[test]
fn a_promise_that_left_before_its_record_was_durable_is_found() {
    let mut latest = String::from("none");
    let violation = found(|file| {
        let prepare = file.after(0, |entry| {
            let Entry::Input { input, .. } = entry else { return false };
            matches!(&**input, Input::Receive { from, message: Message::Prepare { .. }, .. } if from.0 != 1)
        });
        let synced = file.after(prepare, |entry| matches!(entry, Entry::Synced { .. }));
        for entry in &file.entries[prepare..synced] {
            if let Entry::Input { input, .. } = entry {
                latest = format!("{input:?}");
            }
        }
        let sent = file.after(synced, |entry| matches!(entry, Entry::Did(_)));
        let sent = file.entries.remove(sent);
        file.entries.insert(synced, sent);
    });
    assert!(violation.input.contains(&latest) && violation.expected.contains("Promise"), "{violation}");
    assert!(violation.happened.contains("sent earlier"), "{violation}");
}

#[test]
fn a_time_that_was_read_before_its_input_arrived_or_that_went_back_is_found() {
    let change = |by: fn(&mut Time)| {
        found(|file| {
            let at = file.after(file.entries.len() / 2, |entry| matches!(entry, Entry::Input { .. }));
            let Entry::Input { time, .. } = &mut file.entries[at] else { unreachable!() };
            by(time);
        })
    };
    let early = change(|time| time.early = Span(5));
    assert!(early.happened.contains("5 ns before it arrived"), "{early}");
    let back = change(|time| time.since = millis(-SHORT_MS));
    assert!(back.expected.contains("never go back"), "{back}");
}

#[needs::long]
#[test]
fn an_effect_that_was_left_out_or_carried_out_twice_is_found() {
    let kinds: [fn(&Entry<'_>) -> bool; 2] =
        [|entry| matches!(entry, Entry::Did(_)), |entry| matches!(entry, Entry::Delivered { .. })];
    for (kind, is_it) in kinds.into_iter().enumerate() {
        found(|file| _ = file.entries.remove(file.after(file.entries.len() / 2, is_it)));
        let twice = found(|file| {
            let at = file.after(file.entries.len() / 2, is_it);
            file.entries.insert(at, file.entries[at].clone());
        });
        assert!(!twice.happened.is_empty(), "{kind}: {twice}");
    }
}

#[test]
fn of_what_was_due_that_is_named_which_was_left_out_or_came_twice() {
    // Replaces a batch of due effects with those at the given indices.
    let instead = |places: &[usize]| {
        found(|file| {
            let (mut replay, mut judge) = (ServerRun::new(ServerId(1), Disk::new()), Judge::default());
            for entry in &mut file.entries {
                match entry {
                    Entry::Did(deeds) if deeds.number == 3 => {
                        *deeds = Deeds::default();
                        places
                            .iter()
                            .map(|&at| &replay.due[at])
                            .for_each(|(id, effect)| deeds.add(*id, effect.into()));
                        return;
                    }
                    entry => replay.take(entry.clone(), &mut judge).unwrap(),
                }
            }
            panic!("never were three things done at once");
        })
    };
    assert_eq!(instead(&[0, 2]).happened, "it was left out");
    assert_eq!(instead(&[0, 1, 1, 2]).happened, "it was done twice");
    assert!(instead(&[0, 2, 1]).happened.contains("not in this order"));
}

#[test]
fn a_record_that_no_handler_listed_is_found() {
    let violation = found(|file| {
        let at = file.after(file.entries.len() / 2, |entry| matches!(entry, Entry::Input { .. }));
        let record = Record::Promise(View::new(99, ServerId(2)));
        file.entries.insert(at, Entry::Appended { group: 0, record: Cow::Owned(record) });
    });
    assert!(violation.happened.contains("appended Promise"), "{violation}");
}

#[test]
fn a_disk_that_forgot_what_was_durable_is_found_at_the_next_start() {
    let file = traces(1, SHORT_MS).swap_remove(1).swap_remove(0);
    let mut opened = Opened::new(file.clone());
    opened.origin.0.generation += 1;
    opened.entries.truncate(1 + opened.after(0, |entry| matches!(entry, Entry::Start(_))));
    let Some(Entry::Start(start)) = opened.entries.last_mut() else { unreachable!() };
    start.durable = Cow::Owned(Durable::default());
    let verdict = verdict([&file, &("next".into(), opened.close())]);
    let [violation] = &verdict.violations[..] else { panic!("{verdict:?}") };
    assert!(
        violation.file == "next" && violation.expected.contains("durable before the restart"),
        "{violation}"
    );
}

#[needs::long]
#[test]
fn servers_that_take_different_commands_for_chosen_are_found_though_each_did_what_it_was_told() {
    let (one, other) = (traces(1, SHORT_MS), traces(2, SHORT_MS));
    let verdict = verdict(one[0].iter().chain(&other[1]));
    assert!(
        verdict.violations.iter().any(|found| found.happened.contains("considers another one chosen")),
        "{verdict:?}"
    );
}

#[test]
fn a_leader_that_was_killed_before_its_trace_told_of_its_handover_overlaps_with_nobody() {
    let (mut traces, leader) = traces_of_handover(64 << 20);
    let mut opened = Opened::new(traces[leader].remove(0));
    let resigned =
        opened.after(0, |entry| matches!(entry, Entry::Input { input, .. } if **input == Input::Resign));
    opened.entries.truncate(resigned);
    traces[leader] = vec![(opened.name.clone(), opened.close())];
    let verdict = verdict(traces.iter().flatten());
    assert!(verdict.violations.is_empty() && verdict.leases >= 2, "{verdict:?}");
}

#[test]
fn a_leader_whose_oldest_files_were_removed_overlaps_with_no_earlier_one() {
    let (mut traces, leader) = traces_of_handover(1 << 10);
    let of_heir = &mut traces[usize::from(leader == 0)];
    of_heir.drain(..of_heir.len() - 1);
    let is_handover =
        |entry: &Entry<'_>| matches!(entry, Entry::Input { input, .. } if **input == Input::Campaign);
    assert!(!Opened::new(of_heir[0].clone()).entries.iter().any(is_handover), "it leads from the start");
    let verdict = verdict(traces.iter().flatten());
    assert!(verdict.violations.is_empty() && verdict.leases >= 2, "{verdict:?}");
}

#[test]
fn a_file_whose_end_was_never_written_is_read_up_to_there_and_one_that_was_changed_is_refused() {
    let (name, file) = traces(1, SHORT_MS).swap_remove(0).swap_remove(0);
    for length in [0, 3, 20, file.len() / 2, file.len() - 1] {
        assert!(verdict([&(name.clone(), file[..length].to_vec())]).violations.is_empty());
    }
    let mut changed = file.clone();
    changed[preamble().len() + FRAME_HEADER_BYTES] ^= 1;
    let read = |file: &[u8]| Verifier::default().read(&name, file).unwrap_err().to_string();
    assert!(read(&changed).contains("damaged at offset"));
    assert!(read(b"something else").contains("not a server trace"));
}

/// The file as handlers of another revision would have written it, with inputs that this release cannot read.
fn of_other_handlers((name, file): &(String, Vec<u8>)) -> (String, Vec<u8>) {
    let (mut frames, mut other) = (Frames::new(file).unwrap(), preamble().to_vec());
    let mut head = frames.next_body().unwrap().unwrap();
    let mut frame = vec![0; FRAME_HEADER_BYTES];
    shorten::write(&frames.entry::<(Origin, u64)>(&mut head).unwrap().unwrap(), &mut frame);
    shorten::write(&Entry::Handlers(HANDLERS + 1), &mut frame);
    loop {
        seal(&mut frame);
        other.append(&mut frame);
        let Some(body) = frames.next_body().unwrap() else { return (name.clone(), other) };
        let has_facts = matches!(frames.entry(&mut &body[..]).unwrap(), Some(Entry::Fact(_)));
        frame = [&[0; FRAME_HEADER_BYTES][..], if has_facts { body } else { b"\xff unknown" }].concat();
    }
}

#[test]
fn traces_of_other_handlers_are_judged_by_their_chosen_values_and_leases() {
    let files = traces_of_handover(16 << 10).0.concat();
    let others: Vec<_> = files.iter().map(of_other_handlers).collect();
    let (replayed, judged) = (verdict(&files), verdict(&others));
    assert!(judged.violations.is_empty() && judged.slots > 0 && judged.leases > 1, "{judged:?}");
    assert_eq!((judged.slots, judged.leases), (replayed.slots, replayed.leases));
    assert_eq!((judged.inputs, judged.not_replayed, replayed.not_replayed), (0, files.len(), 0));

    // During an upgrade, some servers' traces are replayed and others are not.
    let [own, foreign] = [1, 2].map(|seed| traces(seed, SHORT_MS));
    let beside = |files: &[(String, Vec<u8>)]| {
        verdict(&own[0].iter().cloned().chain(files.iter().map(of_other_handlers)).collect::<Vec<_>>())
    };
    assert_eq!(beside(&own[1]).violations, []);
    assert!(beside(&foreign[1]).violations[0].happened.contains("another one chosen"));
}
