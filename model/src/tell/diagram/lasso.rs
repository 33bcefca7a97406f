//! Continues a diagram with what the check of progress has found: the lasting fault, the way in, and the cycle in a frame.
//!
//! The text lists more events. A picture shows each kind once, so that those which matter can be seen together.

use std::collections::{HashMap, HashSet};

use spec::ServerId;

use super::chart::{Chosen, writes};
use super::{CRASH, Drawing, FAINT, LEFT_MARGIN, ROW_HEIGHT, TIME};
use crate::progress::{Happened, Lasso, Network};
use crate::scope::Scope;
use crate::state::Ghost;
use crate::step::{Event, Input};
use crate::system::System;
use crate::tell::lasso;
use crate::tell::words;

/// A part with more events than this is folded.
const UNFOLDED_MAX: usize = 12;

/// An event with what it chooses.
type Step<'a> = (&'a Happened, Vec<Chosen>);

/// Counts the votes of these events. `ghost` has those before them.
fn counted<'a>(system: &System, ghost: &mut Ghost, events: &'a [Happened]) -> Vec<Step<'a>> {
    let mut count = |server, event: &Event| {
        let Event::Voted(slot, view, value) = *event else { return None };
        let votes = ghost.votes.entry((slot, view, value)).or_default();
        votes.insert(server);
        let votes = *votes;
        let is_new =
            ghost.chosen.get(&slot) != Some(&value) && system.observer().chooses(ghost, slot, view, votes);
        is_new.then(|| (slot, value, ghost.chosen.insert(slot, value)))
    };
    let step = |happened: &'a Happened| {
        (happened, happened.local.events.iter().filter_map(|event| count(happened.server, event)).collect())
    };
    events.iter().map(step).collect()
}

/// Of a long part, the first of each kind among the events that matter.
fn folded<'a>(scope: &Scope, steps: &[Step<'a>], matters: impl Fn(&Step<'a>) -> bool) -> Vec<Step<'a>> {
    let mut kinds = HashSet::new();
    let is_drawn = |step: &&Step<'a>| {
        steps.len() <= UNFOLDED_MAX
            || (matters(step) && kinds.insert((lasso::kind(scope, step.0), step.1.is_empty())))
    };
    steps.iter().filter(is_drawn).cloned().collect()
}

impl Drawing {
    /// `ghost` is that of the state in which the lasso begins.
    pub(super) fn lasso(&mut self, system: &System, ghost: &Ghost, lasso: &Lasso) {
        let (scope, mut ghost, top) = (&system.scope, ghost.clone(), self.next_row());
        let way_in = counted(system, &mut ghost, &lasso.way_in);
        if lasso::violates_safety(lasso) {
            self.tick(top, &format!("{}.", lasso::UNBOUNDED));
            return self.events(scope, None, &way_in, way_in.len());
        }
        let load = if lasso.load { ", while requests and snapshots go on" } else { "" };
        self.tick(
            top,
            &format!("The messages in flight are lost. From here on the timers drive the servers{load}."),
        );
        for fault in lasso::lasting_faults(scope, lasso) {
            let row = self.next_row();
            self.label(LEFT_MARGIN + 20, self.y(row) - 10, CRASH, &format!("Lasting fault: {fault}."));
        }
        let votes =
            |step: &Step<'_>| step.0.local.events.iter().any(|event| matches!(event, Event::Voted(..)));
        let drawn = folded(scope, &way_in, |step| lasso.cycle.is_none() || votes(step));
        self.events(scope, Some(lasso.network), &drawn, way_in.len());
        if let Some(cycle) = &lasso.cycle {
            let first = self.next_row() + 1;
            self.rows += 1;
            let heading = if cycle.events.is_empty() {
                "Nothing happens any more".into()
            } else {
                lasso::heading(cycle)
            };
            self.label(LEFT_MARGIN + 20, self.y(first) - 8, CRASH, &heading);
            let turn = counted(system, &mut ghost, &cycle.events);
            self.events(scope, Some(lasso.network), &folded(scope, &turn, |_| true), turn.len());
            self.cycle = Some((self.y(first) - ROW_HEIGHT + 6, self.y(self.rows) - 6));
        }
        if let Network::Gone(server) | Network::Deaf(server) | Network::Mute(server) = lasso.network {
            let (x, y1, y2) = (self.x(server), self.y(top), self.y(self.rows));
            self.drawn(
                CRASH,
                "3",
                &format!("line x1='{x}' y1='{y1}' x2='{x}' y2='{y2}' stroke-dasharray='3 5'"),
            );
        }
        let row = self.next_row();
        self.label(LEFT_MARGIN + 14, self.y(row) + 20, CRASH, &lasso.reason.to_string());
    }

    /// Frames the cycle, once the picture's width is known, with an arrow from its end back to its start.
    pub(super) fn frame_cycle(&mut self) {
        let Some((top, bottom)) = self.cycle else { return };
        let (right, height) = (self.width - 30, bottom - top);
        self.drawn(
            CRASH,
            "2",
            &format!("rect x='4' y='{top}' width='{}' height='{height}' rx='10'", right - 4),
        );
        let back = format!("M {right} {} h 20 V {} h -18 m 8 -6 l -8 6 l 8 6", bottom - 14, top + 14);
        self.drawn(CRASH, "2", &format!("path d='{back}'"));
    }

    fn next_row(&mut self) -> usize {
        self.rows += 1;
        self.rows - 1
    }

    /// Draws these of `all` events. With a `network`, it also draws the first message of each kind that is lost.
    fn events(&mut self, scope: &Scope, network: Option<Network>, steps: &[Step<'_>], all: usize) {
        let (mut sent_in, mut time, mut lost) = (HashMap::new(), None, HashSet::new());
        for (event, chosen) in steps {
            let row = self.next_row();
            if time.replace(event.time) != Some(event.time) {
                self.label(10, self.y(row), TIME, &format!("t={}", event.time));
            }
            match event.input {
                Input::Deliver(sent) => {
                    let from = (sent.from, sent_in.get(&sent).copied().unwrap_or(row));
                    self.arrow(from, (event.server, row), &words::envelope(&sent));
                }
                _ => self.event(event.server, row, &lasso::at_server(scope, event)),
            }
            if writes(event.input == Input::Flush, &event.local.effects) {
                self.disk(event.server, row);
            }
            chosen.iter().for_each(|&it| self.chosen(event.server, row, it));
            sent_in.extend(event.local.sent.iter().map(|&sent| (sent, row)));
            for effect in &event.local.effects {
                let (spec::Effect::Send { to, message, .. }, Some(network)) = (effect, network) else {
                    continue;
                };
                let is_delivered = network.delivers(event.server, *to);
                // The loss of a message that is too long is a surprise, so each sender's is drawn.
                let is_too_long = is_delivered && scope.is_too_long(message);
                if *to != event.server
                    && (is_too_long || !is_delivered)
                    && lost.insert((is_too_long.then_some(event.server), std::mem::discriminant(message)))
                {
                    self.lost(event.server, row, *to, is_too_long, &words::message(message));
                }
            }
        }
        let folded = match all - steps.len() {
            0 => None,
            1 => Some("1 more event".into()),
            count => Some(format!("{count} more events")),
        };
        let losses = (!lost.is_empty()).then(|| "any further losses of the same kinds".into());
        let left_out: Vec<String> = folded.into_iter().chain(losses).collect();
        if !left_out.is_empty() {
            let row = self.next_row();
            self.label(
                LEFT_MARGIN + 20,
                self.y(row) + 2,
                FAINT,
                &format!("Not drawn in this part: {}.", left_out.join(", and ")),
            );
        }
    }

    fn lost(&mut self, from: ServerId, sent: usize, to: ServerId, is_too_long: bool, words: &str) {
        let row = self.next_row();
        let ((x1, y1), (x2, y2)) = ((self.x(from), self.y(sent)), (self.x(to), self.y(row)));
        let (colour, why) = if is_too_long { (CRASH, "too long, so ") } else { (FAINT, "") };
        self.drawn(
            colour,
            "1",
            &format!("line x1='{x1}' y1='{y1}' x2='{x2}' y2='{y2}' stroke-dasharray='4 4'"),
        );
        self.drawn(colour, "2", &format!("path d='M {} {} l 10 10 m 0 -10 l -10 10'", x2 - 5, y2 - 5));
        self.label(x2 + 14, y2 + 10, colour, &format!("{why}lost: {words}"));
    }
}
