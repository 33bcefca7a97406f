//! The states that a guided search goes on from.
//!
//! A *lens* looks at a server's role and at two other facets, drawn at random. Each combination that a lens sees is a *cell*, which keeps
//! the shortest run to it. So nobody has to know which combinations matter.

use std::rc::Rc;

use foldhash::HashMap;

use super::Point;
use super::facets::{self, OF_SERVER, OF_STEP};
use crate::support::random::Random;

/// How many lenses see only the server of a step, and how many see each other server with it.
const OWN_LENSES: usize = 24;
const PAIR_LENSES: usize = 8;
/// A walk begins at the rarest of so many cells.
const RIVALS: usize = 64;
/// Where the other server's facets begin, after those of the step and its server.
const OTHER: usize = OF_SERVER + OF_STEP;

struct Cell {
    point: Rc<Point>,
    /// How many walks have begun here or come by, and the last one that came by.
    visits: usize,
    walk: usize,
}

pub(super) struct Archive {
    /// Each has the places of its facets.
    lenses: Vec<[usize; 4]>,
    places: HashMap<(usize, [u16; 4]), usize>,
    cells: Vec<Cell>,
    walk: usize,
}

impl Archive {
    pub(super) fn new(random: &mut Random) -> Self {
        let lens = |at| {
            let (role, end) = if at < OWN_LENSES { (0, OTHER) } else { (OTHER, OTHER + OF_SERVER) };
            [0, role, 1 + random.below(end - 1), 1 + random.below(end - 1)]
        };
        let lenses = (0..OWN_LENSES + PAIR_LENSES).map(lens).collect();
        Self { lenses, places: HashMap::default(), cells: Vec::new(), walk: 0 }
    }

    /// Where the next walk begins; now and then at the initial state. Long runs count against a cell, or they would win: their states
    /// are all rare, and have used up the bounds.
    pub(super) fn pick(&mut self, random: &mut Random) -> Option<&Point> {
        self.walk += 1;
        if self.cells.is_empty() || random.one_in(100) {
            return None;
        }
        let rivals = (0..RIVALS).map(|_| random.below(self.cells.len()));
        let at = rivals.min_by_key(|&at| self.cells[at].visits * (10 + self.cells[at].point.depth))?;
        self.cells[at].visits += 1;
        Some(&self.cells[at].point)
    }

    /// Takes note of the step that has led to a point. Whether it has shown something new.
    pub(super) fn note(&mut self, point: &Point, step: [u16; OF_STEP]) -> bool {
        let (known, mut kept, mut seen) = (self.cells.len(), None, [0; OTHER + OF_SERVER]);
        let (state, own) = (&point.state, point.state.nodes[usize::from(point.last.0)]);
        seen[..OF_SERVER].copy_from_slice(&facets::of_server(&own, state));
        seen[OF_SERVER..OTHER].copy_from_slice(&step);
        for (turn, other) in state.servers().iter().filter(|&&it| it != own).enumerate() {
            seen[OTHER..].copy_from_slice(&facets::of_server(other, state));
            for (number, lens) in self.lenses.iter().enumerate().skip(if turn == 0 { 0 } else { OWN_LENSES })
            {
                let mut keep = || Rc::clone(kept.get_or_insert_with(|| Rc::new(point.clone())));
                let at = *self.places.entry((number, lens.map(|it| seen[it]))).or_insert(self.cells.len());
                match self.cells.get_mut(at) {
                    None => self.cells.push(Cell { point: keep(), visits: 1, walk: self.walk }),
                    Some(cell) if cell.walk != self.walk => {
                        (cell.visits, cell.walk) = (cell.visits + 1, self.walk);
                        if point.depth < cell.point.depth {
                            cell.point = keep();
                        }
                    }
                    Some(_) => {}
                }
            }
        }
        self.cells.len() > known
    }
}
