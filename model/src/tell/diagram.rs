//! A trace as a sequence diagram in SVG: servers as lifelines, messages as arrows, crashes, disk writes, chosen values and clock ticks
//! as marks, a lease as a bar on its holder's lifeline, and each grant that it rests on as a hatched one. It paints its own background,
//! because the Explorer's page is dark.

pub(crate) mod chart;
mod lasso;

use std::fmt::Write;

use model_checker::integrity::Place;
use serde::Serialize;
use spec::{ServerId, ServerSet};

use crate::properties::{RECOVERABILITY, REFINEMENT};
use crate::system::System;
use crate::tell::html::escaped;
use crate::tell::violations;
use crate::tell::why::Steps;
use chart::{Chart, Chosen, Leases, Row};

const TITLE: &str = "A trace, as a sequence diagram";

const LANE_WIDTH_MAX: usize = 300;
/// The width of all lanes together. More than three servers get narrower lanes, so that the picture fits a window.
const LANES_WIDTH_MAX: usize = 900;
const ROW_HEIGHT: usize = 34;
/// What a row grows by for each value that is chosen in it.
const CHOSEN_HEIGHT: usize = 22;
const LEFT_MARGIN: usize = 70;
const TOP_MARGIN: usize = 70;
const RIGHT_MARGIN: usize = 40;
/// A generous estimate of character width, so that labels fit the picture in any font.
const LETTER_WIDTH: usize = 8;

/// A semantic colour. Its class lets an embedding page override the shade.
#[derive(Clone, Copy)]
struct Colour {
    class: &'static str,
    shade: &'static str,
}

const PAPER: Colour = Colour { class: "paper", shade: "#ffffff" };
const INK: Colour = Colour { class: "ink", shade: "#1c2333" };
const FAINT: Colour = Colour { class: "faint", shade: "#6b7487" };
const LEASE: Colour = Colour { class: "lease", shade: "#2e9e6b" };
const CRASH: Colour = Colour { class: "crash", shade: "#c8362f" };
const DISK: Colour = Colour { class: "disk", shade: "#7a4fc4" };
const CHOSEN: Colour = Colour { class: "chosen", shade: "#1d4fbf" };
const TIME: Colour = Colour { class: "time", shade: "#8f6108" };

/// A diagram, and where its steps are.
#[derive(Serialize)]
pub(crate) struct Picture {
    pub(crate) svg: String,
    /// The height at which each step is drawn, after that of the initial state.
    rows: Vec<usize>,
}

/// Draws a path as a standalone picture.
pub fn svg(system: &System, path: &Steps) -> String {
    picture(system, path).svg
}

/// Draws a path for a page with several diagrams: `id` distinguishes them, and `title` is for screen readers.
pub fn titled(system: &System, path: &Steps, id: &str, title: &str) -> String {
    draw(&Chart::of(system, path), id, title, |drawing| drawing.verdict(system, path)).svg
}

pub(crate) fn picture(system: &System, path: &Steps) -> Picture {
    draw(&Chart::of(system, path), "run", TITLE, |drawing| drawing.verdict(system, path))
}

/// Draws a trace that has no scope. Its last step may violate a property.
pub(crate) fn of_chart(chart: &Chart, violated: Option<&str>) -> Picture {
    draw(chart, "run", TITLE, |drawing| violated.into_iter().for_each(|it| drawing.violated(it)))
}

/// Draws every step, and then lets `end` draw what is wrong after the last one.
fn draw(chart: &Chart, id: &str, title: &str, end: impl FnOnce(&mut Drawing)) -> Picture {
    let mut drawing = Drawing::new(id, chart.lanes.clone(), chart.rows.len() + 1);
    (1..).zip(&chart.rows).for_each(|(number, row)| drawing.step(number, row));
    drawing.bars(&[chart.first].into_iter().chain(chart.rows.iter().map(|it| it.leases)).collect::<Vec<_>>());
    let rows = (0..=chart.rows.len()).map(|row| drawing.y(row)).collect();
    end(&mut drawing);
    Picture { svg: drawing.finish(title, &chart.description), rows }
}

/// The properties that the last state breaks. Refinement is omitted if others are broken too, and after harm so is whatever would follow.
fn broken(system: &System, path: &Steps) -> Vec<&'static str> {
    let Some((last, _)) = path.last() else { return Vec::new() };
    let mut names = violations::of(system, last);
    if violations::is_unsafe(system, last) {
        names.retain(|&name| name != RECOVERABILITY && !violations::is_ahead(system, name, last));
    }
    if names.len() > 1 {
        names.retain(|&name| name != REFINEMENT);
    }
    names
}

/// A mark that the legend explains.
#[derive(Clone, Copy, PartialEq)]
enum Legend {
    Lease,
    Grant,
    Disk,
    Crash,
}

struct Drawing {
    id: String,
    lanes: Vec<String>,
    rows: usize,
    /// Lines and marks, below the labels.
    marks: String,
    labels: String,
    lane_width: usize,
    width: usize,
    /// The row of each mark of a chosen value.
    chosen: Vec<usize>,
    /// The top and the bottom of a cycle.
    cycle: Option<(usize, usize)>,
    /// The marks that the legend must explain.
    marks_used: Vec<Legend>,
}

impl Drawing {
    fn new(id: &str, lanes: Vec<String>, rows: usize) -> Self {
        let lane_width = LANE_WIDTH_MAX.min(LANES_WIDTH_MAX / lanes.len().max(1));
        let width = LEFT_MARGIN + lanes.len() * lane_width;
        Self {
            id: id.into(),
            lanes,
            rows,
            marks: String::new(),
            labels: String::new(),
            lane_width,
            width,
            chosen: Vec::new(),
            cycle: None,
            marks_used: Vec::new(),
        }
    }

    fn servers(&self) -> impl Iterator<Item = ServerId> + use<> {
        (0..).map(ServerId).take(self.lanes.len())
    }

    fn step(&mut self, number: usize, Row { place, label, sent_in, lost, writes, chosen, .. }: &Row) {
        self.label(10, self.y(number), FAINT, &number.to_string());
        let (Place::At(lane) | Place::Fault(lane) | Place::Arrow { to: lane, .. }) = *place else {
            return self.tick(number, label);
        };
        let server = ServerId(lane);
        match *place {
            Place::Arrow { from, .. } => {
                self.arrow((ServerId(from), sent_in.unwrap_or(number)), (server, number), label);
            }
            Place::Fault(_) => self.crash(server, number, label),
            _ => self.event(server, number, label),
        }
        if !lost.is_empty() {
            self.label(self.x(server) + 14, self.y(number) + 13, CRASH, lost);
        }
        if *writes {
            self.disk(server, number);
        }
        chosen.iter().for_each(|&it| self.chosen(server, number, it));
    }

    /// What the last state of a path violates, and the cycle of a failure of progress.
    fn verdict(&mut self, system: &System, path: &Steps) {
        let broken = broken(system, path);
        if let Some((last, _)) = path.last()
            && broken.iter().any(|&name| name == RECOVERABILITY || violations::is_ahead(system, name, last))
            && let Some(lasso) = system.lasso(last)
        {
            self.lasso(system, &last.ghost, &lasso);
        }
        if !broken.is_empty() {
            self.violated(&broken.into_iter().map(violations::called).collect::<Vec<_>>().join(", "));
        }
    }

    fn violated(&mut self, properties: &str) {
        self.label(LEFT_MARGIN + 14, self.y(self.rows) + 16, CRASH, &format!("violated here: {properties}"));
    }

    fn x(&self, server: ServerId) -> usize {
        LEFT_MARGIN + usize::from(server.0) * self.lane_width
    }

    fn y(&self, row: usize) -> usize {
        TOP_MARGIN
            + row * ROW_HEIGHT
            + self.chosen.iter().filter(|&&above| above < row).count() * CHOSEN_HEIGHT
    }

    fn mark(&mut self, element: std::fmt::Arguments<'_>) {
        self.marks.write_fmt(element).expect("writing to a string does not fail");
        self.marks.push('\n');
    }

    /// A shape with one colour, filled or drawn.
    fn filled(&mut self, colour: Colour, shape: &str) {
        let Colour { class, shade } = colour;
        self.mark(format_args!("<{shape} class='{class}' style='fill:{shade};stroke:none'/>"));
    }

    fn drawn(&mut self, colour: Colour, width: &str, shape: &str) {
        let Colour { class, shade } = colour;
        self.mark(format_args!(
            "<{shape} class='{class} line' style='fill:none;stroke:{shade};stroke-width:{width}'/>"
        ));
    }

    /// In the lease's colour, but lighter.
    fn hatched(&mut self, shape: &str) {
        let fill = format!("url(#{}-hatch)", self.id);
        self.mark(format_args!("<{shape} style='fill:{fill};stroke:none'/>"));
        self.drawn(LEASE, "1", shape);
    }

    fn label(&mut self, x: usize, y: usize, colour: Colour, words: &str) {
        self.width = self.width.max(x + words.chars().count() * LETTER_WIDTH + RIGHT_MARGIN);
        let (Colour { class, shade }, words) = (colour, escaped(words));
        // An outline in the background colour keeps lines from striking through the text.
        writeln!(
            self.labels,
            "<text x='{x}' y='{y}' class='{class} rim' style='fill:{shade};stroke:{};stroke-width:4;\
             stroke-linejoin:round;paint-order:stroke'>{words}</text>",
            PAPER.shade
        )
        .expect("writing to a string does not fail");
    }

    /// Leases and grants, as bars on the lifelines, below the other marks.
    fn bars(&mut self, leases: &[Leases]) {
        let above = std::mem::take(&mut self.marks);
        for server in self.servers() {
            let among = |those: fn(&Leases) -> ServerSet| {
                stretches(leases.len(), |row| those(&leases[row]).contains(server))
            };
            for (first, end) in among(|it| it.holders) {
                self.marks_used.push(Legend::Lease);
                self.filled(LEASE, &self.bar(server, first, end));
            }
            for (first, end) in among(|it| it.grantors) {
                self.marks_used.push(Legend::Grant);
                self.hatched(&self.bar(server, first, end));
            }
        }
        self.marks += &above;
    }

    fn bar(&self, server: ServerId, first: usize, end: usize) -> String {
        let (x, y, height) = (self.x(server) - 5, self.y(first), self.y(end) - self.y(first));
        format!("rect x='{x}' y='{y}' width='10' height='{height}'")
    }

    fn tick(&mut self, row: usize, words: &str) {
        let (y, right) = (self.y(row), LEFT_MARGIN + self.lanes.len() * self.lane_width);
        let line = format!("line x1='30' y1='{y}' x2='{right}' y2='{y}' stroke-dasharray='6 5'");
        self.drawn(TIME, "1", &line);
        self.label(LEFT_MARGIN + 20, y - 4, TIME, words);
    }

    fn event(&mut self, server: ServerId, row: usize, words: &str) {
        let (x, y) = (self.x(server), self.y(row));
        self.filled(INK, &format!("circle cx='{x}' cy='{y}' r='5'"));
        self.label(x + 14, y - 4, INK, words);
    }

    fn crash(&mut self, server: ServerId, row: usize, words: &str) {
        let (x, y) = (self.x(server), self.y(row));
        self.marks_used.push(Legend::Crash);
        self.drawn(CRASH, "4", &format!("path d='M {} {} l 14 14 m 0 -14 l -14 14'", x - 7, y - 7));
        self.label(x + 14, y - 4, CRASH, words);
    }

    /// Marks the vote that chooses a value, unless that is the `former` one. The rows below move down, so they are drawn later.
    fn chosen(&mut self, server: ServerId, row: usize, (slot, value, former): Chosen) {
        let (colour, conflict) = match former {
            Some(former) if former == value => return,
            Some(former) => (CRASH, format!(", where {former:?} was chosen before")),
            None => (CHOSEN, String::new()),
        };
        self.chosen.push(row);
        let (x, y) = (self.x(server) + 22, self.y(row + 1) - ROW_HEIGHT + 4);
        self.filled(colour, &format!("path d='M {x} {} l 7 7 l -7 7 l -7 -7 z'", y - 7));
        self.label(x + 12, y + 5, colour, &format!("{value:?} is chosen in slot {slot}{conflict}"));
    }

    /// A disk write: a small square beside the lifeline.
    fn disk(&mut self, server: ServerId, row: usize) {
        let (x, y) = (self.x(server) - 18, self.y(row) + 6);
        self.marks_used.push(Legend::Disk);
        self.filled(DISK, &format!("rect x='{x}' y='{y}' width='9' height='9'"));
    }

    fn arrow(&mut self, from: (ServerId, usize), to: (ServerId, usize), words: &str) {
        let ((x1, y1), (x2, y2)) = ((self.x(from.0), self.y(from.1)), (self.x(to.0), self.y(to.1)));
        let head = format!("marker-end='url(#{}-head)'", self.id);
        self.drawn(INK, "1.2", &format!("line x1='{x1}' y1='{y1}' x2='{x2}' y2='{y2}' {head}"));
        // Beside the head, on the side that the arrow does not come from.
        let below = if x1 > x2 { 17 } else { 0 };
        self.label(x2 + 14, y2 - 4 + below, INK, words);
    }

    /// The legend and the names of the lanes. They are a group, which the Explorer keeps in view.
    fn head(&mut self) -> String {
        let below = (std::mem::take(&mut self.marks), std::mem::take(&mut self.labels));
        let mut entries = vec![
            (Legend::Lease, LEASE, "holds the lease"),
            (Legend::Grant, LEASE, "has granted it"),
            (Legend::Disk, DISK, "writes to disk"),
            (Legend::Crash, CRASH, "crash or other fault"),
        ];
        entries.retain(|(mark, ..)| self.marks_used.contains(mark));
        for (x, (mark, colour, meaning)) in (LEFT_MARGIN..).step_by(160).zip(entries) {
            let square = format!("rect x='{x}' y='14' width='12' height='12'");
            if mark == Legend::Grant {
                self.hatched(&square);
            } else {
                self.filled(colour, &square);
            }
            self.label(x + 18, 25, INK, meaning);
        }
        for (server, name) in self.servers().zip(self.lanes.clone()) {
            self.label(self.x(server) - 28, TOP_MARGIN - 12, INK, &name);
        }
        let head = format!("<g class='head'>\n{}{}</g>\n", self.marks, self.labels);
        (self.marks, self.labels) = below;
        head
    }

    fn lifelines(&self) -> String {
        let (bottom, Colour { class, shade }) = (self.y(self.rows), FAINT);
        let line = |x| {
            format!(
                "<line x1='{x}' y1='{TOP_MARGIN}' x2='{x}' y2='{bottom}' class='{class} line' \
                 style='stroke:{shade};stroke-width:1.2;opacity:0.6'/>\n"
            )
        };
        self.servers().map(|server| line(self.x(server))).collect()
    }

    fn finish(mut self, title: &str, description: &str) -> String {
        let (head, lifelines) = (self.head(), self.lifelines());
        self.frame_cycle();
        let Self { id, marks, labels, width, .. } = &self;
        let (height, title, description) =
            (self.y(self.rows) + ROW_HEIGHT, escaped(title), escaped(description));
        format!(
            "<svg xmlns='http://www.w3.org/2000/svg' class='diagram' width='{width}' height='{height}' \
             viewBox='0 0 {width} {height}' font-family='system-ui, sans-serif' font-size='13' \
             role='img' aria-labelledby='{id}-title {id}-desc'>\n\
             <title id='{id}-title'>{title}</title><desc id='{id}-desc'>{description}</desc>\n\
             <defs><marker id='{id}-head' markerWidth='9' markerHeight='8' refX='9' refY='4' orient='auto' \
             markerUnits='userSpaceOnUse'>\
             <polygon points='0 0, 9 4, 0 8' class='ink' style='fill:{};stroke:none'/></marker>\
             <pattern id='{id}-hatch' width='5' height='5' patternUnits='userSpaceOnUse' patternTransform='rotate(45)'>\
             <line x1='0' y1='0' x2='0' y2='5' class='lease line' style='stroke:{};stroke-width:2.5'/></pattern></defs>\n\
             <rect width='{width}' height='{height}' rx='6' class='paper' style='fill:{};stroke:none'/>\n\
             {head}{lifelines}{marks}{labels}</svg>",
            INK.shade, LEASE.shade, PAPER.shade
        )
    }
}

/// The half-open ranges of rows for which `holds` is true.
fn stretches(rows: usize, holds: impl Fn(usize) -> bool) -> Vec<(usize, usize)> {
    let begins = |&row: &usize| holds(row) && (row == 0 || !holds(row - 1));
    let end = |first: usize| (first..rows).find(|&row| !holds(row)).unwrap_or(rows);
    (0..rows).filter(begins).map(|first| (first, end(first))).collect()
}
