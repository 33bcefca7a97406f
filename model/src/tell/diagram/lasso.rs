//! Continues a diagram with a failure of progress: the lasting fault, the way in, and the cycle in a frame.

use std::collections::{HashMap, HashSet};

use spec::ServerId;

use super::{CRASH, Drawing, FAINT, LEFT_MARGIN, ROW_HEIGHT, TIME, writes};
use crate::scope::Scope;
use crate::step::Input;
use crate::system::liveness::{Happened, Lasso, Network};
use crate::tell::lasso::{self, Shown};
use crate::tell::words;

impl Drawing {
    pub(super) fn lasso(&mut self, scope: &Scope, lasso: &Lasso) {
        let load = if lasso.load { ", while requests and snapshots go on" } else { "" };
        let top = self.next_row();
        self.tick(
            top,
            &format!("The messages in flight are lost. From here on the timers drive the servers{load}."),
        );
        for fault in lasso::lasting_faults(scope, lasso) {
            let row = self.next_row();
            self.label(
                LEFT_MARGIN + 20,
                self.y(row) - 10,
                CRASH,
                &format!("Lasting fault: {fault}. A cross is a lost message."),
            );
        }
        self.events(scope, lasso.network, &lasso.way_in);
        if let Some(cycle) = &lasso.cycle {
            let first = self.next_row() + 1;
            self.rows += 1;
            let heading = if cycle.events.is_empty() {
                "Nothing happens any more".into()
            } else {
                lasso::heading(cycle)
            };
            self.label(LEFT_MARGIN + 20, self.y(first) - 8, CRASH, &heading);
            self.events(scope, lasso.network, &cycle.events);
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

    fn events(&mut self, scope: &Scope, network: Network, events: &[Happened]) {
        let (mut sent_in, mut time) = (HashMap::new(), None);
        for shown in lasso::shown(scope, events) {
            let row = self.next_row();
            let event = match shown {
                Shown::Event(event) => event,
                Shown::LeftOut(count) => {
                    self.label(LEFT_MARGIN + 20, self.y(row), FAINT, &format!("({count} more events)"));
                    continue;
                }
            };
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
            if writes(event.input, &event.local.effects) {
                self.disk(event.server, row);
            }
            sent_in.extend(event.local.sent.iter().map(|&sent| (sent, row)));
            let mut told = HashSet::new();
            for effect in &event.local.effects {
                if let spec::Effect::Send { to, message, .. } = effect
                    && *to != event.server
                    && (!network.delivers(event.server, *to) || scope.is_too_long(message))
                    && told.insert(std::mem::discriminant(message))
                {
                    self.lost((event.server, row), *to, &words::message(message));
                }
            }
        }
    }

    fn lost(&mut self, (from, sent): (ServerId, usize), to: ServerId, words: &str) {
        let row = self.next_row();
        let ((x1, y1), (x2, y2)) = ((self.x(from), self.y(sent)), (self.x(to), self.y(row)));
        self.drawn(
            FAINT,
            "1",
            &format!("line x1='{x1}' y1='{y1}' x2='{x2}' y2='{y2}' stroke-dasharray='4 4'"),
        );
        self.drawn(CRASH, "2", &format!("path d='M {} {} l 10 10 m 0 -10 l -10 10'", x2 - 5, y2 - 5));
        self.label(x2 + 14, y2 + 10, FAINT, &format!("lost: {words}"));
    }
}
