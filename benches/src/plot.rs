//! SVG plots in one style: linear or logarithmic axes with units and round ticks, a colour-blind-safe palette (Okabe and
//! Ito), and lighter colours for dark mode.

use std::fmt::Write;

/// Text height, legend row height, and a typical letter width, since no font metrics are available.
const FONT_PX: f64 = 13.0;
const ROW_PX: f64 = 20.0;
const LETTER_PX: f64 = 6.9;
/// Margins: left and bottom for the axis labels, right for the last tick.
const LEFT_PX: f64 = 74.0;
const BELOW_PX: f64 = 52.0;
const RIGHT_PX: f64 = 24.0;
/// The width of a legend's line sample, and the gap after an entry.
const SWATCH_PX: f64 = 20.0;
const GAP_PX: f64 = 18.0;

/// Series colours. A given subject has the same colour in every plot.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Colour {
    /// For values from a paper, and computed ones.
    Grey,
    Blue,
    Orange,
    Green,
    Pink,
    Yellow,
    Sky,
    Violet,
}

impl Colour {
    /// The colours for measured data, most distinguishable first.
    pub(crate) const OF_DATA: [Self; 7] =
        [Self::Blue, Self::Orange, Self::Green, Self::Pink, Self::Yellow, Self::Sky, Self::Violet];

    /// In light mode and in dark mode.
    fn modes(self) -> [&'static str; 2] {
        match self {
            Self::Grey => ["#59636E", "#9198A1"],
            Self::Blue => ["#0072B2", "#4FA8E0"],
            Self::Orange => ["#D55E00", "#F58A3C"],
            Self::Green => ["#009E73", "#2FC79A"],
            Self::Pink => ["#CC79A7", "#E39AC4"],
            Self::Yellow => ["#B58900", "#E6C229"],
            Self::Sky => ["#56B4E9", "#8FD0F5"],
            Self::Violet => ["#7A4FB5", "#B08CE8"],
        }
    }
}

/// How a series is drawn.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Mark {
    Line,
    Dashes,
    LineWithDots,
    DashesWithDots,
    /// Small faint dots, for many of them.
    Cloud,
}

/// One line or set of dots.
#[derive(Clone, Debug)]
pub(crate) struct Series {
    /// For the legend; two series of the same name share an entry if they look alike.
    pub(crate) name: String,
    pub(crate) colour: Colour,
    pub(crate) mark: Mark,
    pub(crate) points: Vec<(f64, f64)>,
    /// Error bars, as (x, low, high).
    pub(crate) intervals: Vec<(f64, f64, f64)>,
}

impl Series {
    /// A series without intervals.
    pub(crate) fn new(name: impl Into<String>, colour: Colour, mark: Mark, points: Vec<(f64, f64)>) -> Self {
        Self { name: name.into(), colour, mark, points, intervals: Vec::new() }
    }

    /// Draws the series through these pixel positions.
    fn draw(&self, svg: &mut String, places: &[(f64, f64)]) {
        let points = |from: &str, between: &str| -> String {
            places.iter().map(|(x, y)| format!("{from}{x:.1} {y:.1}{between}")).collect()
        };
        // A zero-length line with round caps is a dot.
        let mut dots = |px: u32, opacity: f64| {
            let path = points("M", "h0");
            let _ = write!(
                svg,
                "<path d=\"{path}\" stroke-width=\"{px}\" stroke-linecap=\"round\" opacity=\"{opacity}\"/>"
            );
        };
        match self.mark {
            Mark::Cloud => return dots(3, 0.6),
            Mark::LineWithDots | Mark::DashesWithDots => dots(7, 1.0),
            Mark::Line | Mark::Dashes => {}
        }
        let is_broken = matches!(self.mark, Mark::Dashes | Mark::DashesWithDots);
        let dashes = if is_broken { " stroke-dasharray=\"6 4\"" } else { "" };
        let _ = write!(svg, "<polyline points=\"{}\"{dashes}/>", points("", " "));
    }
}

/// The size of a plot on a page.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Size {
    /// As wide as the page.
    Wide,
    /// Two fit side by side.
    Half,
    /// Three fit side by side.
    Third,
}

impl Size {
    /// Width and height in CSS pixels.
    pub(crate) fn pixels(self) -> (f64, f64) {
        match self {
            Self::Wide => (760.0, 380.0),
            Self::Half => (380.0, 290.0),
            Self::Third => (252.0, 220.0),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Plot {
    /// Alternative text, for readers who cannot see the plot.
    pub(crate) title: String,
    pub(crate) size: Size,
    pub(crate) x: Axis,
    pub(crate) y: Axis,
    /// In drawing order.
    pub(crate) series: Vec<Series>,
    /// Events, drawn as labelled vertical lines.
    pub(crate) moments: Vec<(f64, String)>,
}

impl Plot {
    /// The plot as a complete SVG document, which can also be inlined in HTML.
    pub(crate) fn svg(&self) -> String {
        let (width, height) = self.size.pixels();
        let mut svg = format!(
            "<svg class=\"plot\" xmlns=\"http://www.w3.org/2000/svg\" role=\"img\" width=\"{width}\" height=\"{height}\" \
             viewBox=\"0 0 {width} {height}\">\n<title>{}</title>\n<style>{}</style>\n",
            escaped(&self.title),
            style_sheet()
        );
        let words = if self.moments.is_empty() { 0.0 } else { FONT_PX };
        let top = self.draw_legend(&mut svg, width) + 14.0 + words;
        let (right, bottom) = (width - RIGHT_PX, height - BELOW_PX);
        let points = || self.series.iter().flat_map(|series| &series.points);
        let xs = points().map(|point| point.0).chain(self.moments.iter().map(|moment| moment.0));
        let intervals = self.series.iter().flat_map(|series| &series.intervals);
        let ys = points().map(|point| point.1).chain(intervals.flat_map(|&(_, low, high)| [low, high]));
        let (x, y) = (self.x.ruler(xs, [LEFT_PX, right]), self.y.ruler(ys, [bottom, top]));
        for (at, value) in x.ticks() {
            let _ = write!(svg, "<path class=\"grid\" d=\"M{at:.1} {top}V{bottom}\"/>");
            text(&mut svg, (at, bottom + 18.0), "middle", &number(value));
        }
        for (at, value) in y.ticks() {
            let _ = write!(svg, "<path class=\"grid\" d=\"M{LEFT_PX} {at:.1}H{right}\"/>");
            text(&mut svg, (LEFT_PX - 6.0, at + 4.0), "end", &number(value));
        }
        let _ = write!(svg, "<path d=\"M{LEFT_PX} {top}V{bottom}H{right}\"/>");
        text(&mut svg, (f64::midpoint(LEFT_PX, right), height - 10.0), "middle", &self.x.label);
        let _ = write!(svg, "<g transform=\"translate(14 {}) rotate(-90)\">", f64::midpoint(top, bottom));
        text(&mut svg, (0.0, 0.0), "middle", &self.y.label);
        svg.push_str("</g>");
        for (at, word) in &self.moments {
            let at = x.place(*at);
            let _ = write!(svg, "<path d=\"M{at:.1} {top}V{bottom}\" stroke-dasharray=\"3 3\"/>");
            text(&mut svg, (at, top - 4.0), "start", word);
        }
        for series in &self.series {
            let _ = write!(svg, "<g class=\"{:?}\">", series.colour);
            for &(at, low, high) in &series.intervals {
                let (at, low, high) = (x.place(at), y.place(low), y.place(high));
                let _ =
                    write!(svg, "<path d=\"M{at:.1} {low:.1}V{high:.1}m-5 0h10M{at:.1} {low:.1}m-5 0h10\"/>");
            }
            let places = series.points.iter().map(|&(at, value)| (x.place(at), y.place(value)));
            series
                .draw(&mut svg, &places.filter(|(x, y)| x.is_finite() && y.is_finite()).collect::<Vec<_>>());
            svg.push_str("</g>\n");
        }
        svg + "</svg>\n"
    }

    /// Draws one entry per name and style, wrapping as needed. Returns the legend's height.
    fn draw_legend(&self, svg: &mut String, width: f64) -> f64 {
        let mut told: Vec<&Series> = Vec::new();
        let (mut at, mut row) = (LEFT_PX, 0.0);
        for series in self.series.iter().filter(|series| !series.name.is_empty()) {
            let look = |series: &Series| (series.name.clone(), series.colour, series.mark);
            if told.iter().any(|other| look(other) == look(series)) {
                continue;
            }
            #[expect(clippy::cast_precision_loss, reason = "a name is short")]
            let entry = SWATCH_PX + series.name.chars().count() as f64 * LETTER_PX + GAP_PX;
            if at + entry > width && !told.is_empty() {
                (at, row) = (LEFT_PX, row + ROW_PX);
            }
            let y = row + 12.0;
            let _ = write!(svg, "<g class=\"{:?}\">", series.colour);
            series.draw(svg, &[(at, y), (at + SWATCH_PX - 6.0, y)]);
            svg.push_str("</g>");
            text(svg, (at + SWATCH_PX, y + 4.0), "start", &series.name);
            told.push(series);
            at += entry;
        }
        if told.is_empty() { 0.0 } else { row + ROW_PX }
    }
}

fn text(svg: &mut String, (x, y): (f64, f64), anchor: &str, text: &str) {
    let _ = write!(svg, "<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\">{}</text>", escaped(text));
}

/// Shapes inherit their group's colour, which changes in dark mode.
fn style_sheet() -> String {
    let colours = |mode: usize| -> String {
        let all = Colour::OF_DATA.into_iter().chain([Colour::Grey]);
        all.map(|colour| format!(".plot .{colour:?}{{stroke:{}}}", colour.modes()[mode])).collect()
    };
    format!(
        ".plot{{max-width:100%;height:auto;font:{FONT_PX}px sans-serif;fill:none;stroke:#6E7781}}\
         .plot g{{stroke-width:2}}.plot text{{fill:#1F2328;stroke:none}}.plot .grid{{stroke:#E1E4E8}}{}\
         @media screen and (prefers-color-scheme:dark){{.plot{{stroke:#7D8590}}.plot text{{fill:#E6EDF3}}\
         .plot .grid{{stroke:#30363D}}{}}}",
        colours(0),
        colours(1)
    )
}

/// Escapes text for HTML and XML.
pub(crate) fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[derive(Clone, Debug)]
pub(crate) struct Axis {
    /// The quantity and its unit.
    label: String,
    /// Whether the scale is logarithmic. If so, non-positive values are placed at [`LOG_MIN`].
    is_log: bool,
    /// Values that the range always includes.
    reach: Vec<f64>,
    /// Explicit tick positions; `None` picks round values.
    ticks: Option<Vec<f64>>,
}

/// The smallest value on a logarithmic axis.
const LOG_MIN: f64 = 1e-9;
/// About how many steps an axis has.
const STEPS: f64 = 6.0;
/// A logarithmic axis that spans fewer decades gets intermediate ticks.
const DECADES_MANY: f64 = 2.5;

/// An axis mapped to a pixel range. On a logarithmic axis, `ends` and `ticks` are logarithms.
#[derive(Clone, Debug)]
struct Ruler {
    is_log: bool,
    ends: [f64; 2],
    ticks: Vec<f64>,
    pixels: [f64; 2],
}

impl Ruler {
    fn place(&self, value: f64) -> f64 {
        self.pixel(if self.is_log { value.max(LOG_MIN).log10() } else { value })
    }

    fn pixel(&self, at: f64) -> f64 {
        let ([from, to], [first, last]) = (self.ends, self.pixels);
        first + (at - from) / (to - from) * (last - first)
    }

    /// Where each tick is, and its value.
    fn ticks(&self) -> impl Iterator<Item = (f64, f64)> {
        self.ticks.iter().map(|&at| (self.pixel(at), if self.is_log { 10_f64.powf(at) } else { at }))
    }
}

impl Axis {
    /// A linear axis from zero.
    pub(crate) fn linear(label: impl Into<String>) -> Self {
        Self { label: label.into(), is_log: false, reach: vec![0.0], ticks: None }
    }

    /// A logarithmic axis.
    pub(crate) fn log(label: impl Into<String>) -> Self {
        Self { label: label.into(), is_log: true, reach: Vec::new(), ticks: None }
    }

    /// Extends the range to include these values, regardless of the data.
    pub(crate) fn reaching(mut self, values: impl IntoIterator<Item = f64>) -> Self {
        self.reach.extend(values);
        self
    }

    /// Puts ticks at these values only, and spans them all.
    pub(crate) fn with_ticks(self, ticks: impl IntoIterator<Item = f64>) -> Self {
        Self { ticks: Some(ticks.into_iter().collect()), reach: Vec::new(), ..self }
    }

    fn ruler(&self, values: impl Iterator<Item = f64>, pixels: [f64; 2]) -> Ruler {
        let place = |value: f64| if self.is_log { value.max(LOG_MIN).log10() } else { value };
        let given = self.reach.iter().chain(self.ticks.iter().flatten()).copied();
        let places = values.chain(given).filter(|value| value.is_finite()).map(place);
        let (low, high) = places.fold((f64::MAX, f64::MIN), |(low, high), at| (low.min(at), high.max(at)));
        let (low, high) = if low > high { (0.0, 1.0) } else { (low, high) };
        let high = if high - low < 1e-12 { low + 1.0 } else { high };
        let (ends, ticks) = match &self.ticks {
            Some(ticks) => {
                let margin = (high - low) * 0.05;
                ([low - margin, high + margin], ticks.iter().copied().map(place).collect())
            }
            None if self.is_log => logarithmic(low, high),
            None => linear(low, high),
        };
        Ruler { is_log: self.is_log, ends, ticks, pixels }
    }
}

/// The ends of an axis, and its ticks.
fn linear(low: f64, high: f64) -> ([f64; 2], Vec<f64>) {
    let least = (high - low) / STEPS;
    let decade = 10_f64.powf(least.log10().floor());
    let part = [1.0, 2.0, 2.5, 5.0].into_iter().find(|part| part * decade >= least * 0.999);
    let step = part.unwrap_or(10.0) * decade;
    let (from, to) = ((low / step).floor() * step, (high / step - 1e-9).ceil() * step);
    ([from, to], steps(from, to, step))
}

/// Ticks at powers of ten, and also at two and five times those if there are few decades.
fn logarithmic(low: f64, high: f64) -> ([f64; 2], Vec<f64>) {
    let parts: &[f64] = if high - low > DECADES_MANY { &[1.0] } else { &[1.0, 2.0, 5.0] };
    let decades = steps(low.floor() - 1.0, high.ceil() + 1.0, 1.0);
    let ticks = decades.into_iter().flat_map(|decade| parts.iter().map(move |part| decade + part.log10()));
    let mut ticks: Vec<_> = ticks.collect();
    let from = ticks.iter().copied().filter(|&tick| tick <= low + 1e-9).fold(low.floor(), f64::max);
    let to = ticks.iter().copied().filter(|&tick| tick >= high - 1e-9).fold(high.ceil(), f64::min);
    ticks.retain(|tick| (from - 1e-9..=to + 1e-9).contains(tick));
    ([from, to], ticks)
}

fn steps(from: f64, to: f64, step: f64) -> Vec<f64> {
    let next = |last: &f64| Some(last + step).filter(|next| *next <= to + step * 1e-6);
    std::iter::successors(Some(from), next).collect()
}

/// Formats a number with thousands separators and only the significant decimals.
pub(crate) fn number(value: f64) -> String {
    let magnitude = value.abs();
    let digits = match magnitude {
        _ if magnitude < 1e-12 || (magnitude - magnitude.round()).abs() < 1e-9 => 0,
        1000.0.. => 0,
        100.0.. => 1,
        10.0.. => 2,
        1.0.. => 3,
        _ => 6,
    };
    let text = format!("{value:.digits$}");
    let text = if text.contains('.') { text.trim_end_matches('0').trim_end_matches('.') } else { &text };
    let whole = text.find('.').unwrap_or(text.len());
    let mut grouped = String::new();
    for (at, letter) in text.char_indices() {
        let is_thousand = at < whole && (whole - at) % 3 == 0;
        if is_thousand && grouped.ends_with(|before: char| before.is_ascii_digit()) {
            grouped.push(',');
        }
        grouped.push(letter);
    }
    grouped
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plot_has_its_labels_its_ticks_and_its_legend_and_nothing_that_is_not_escaped() {
        let points = vec![(1.0, 0.2), (10.0, 30.0), (1000.0, f64::NAN)];
        let series = Series::new("a <b> & \"c\"", Colour::Blue, Mark::LineWithDots, points);
        let plot = Plot {
            title: "Title <x>".into(),
            size: Size::Wide,
            x: Axis::log("clients"),
            y: Axis::linear("latency, ms"),
            series: vec![Series { intervals: vec![(10.0, 20.0, 400.0)], ..series }],
            moments: vec![(100.0, "crash".into())],
        };
        let svg = plot.svg();
        for part in ["clients", "latency, ms", "a &lt;b&gt; &amp; &quot;c&quot;", "Title &lt;x&gt;", "crash"]
        {
            assert!(svg.contains(part), "{part}");
        }
        for tick in [">1<", ">10<", ">100<", ">1,000<", ">400<"] {
            assert!(svg.contains(tick), "{tick}");
        }
        assert!(!svg.contains("NaN"));
        let empty = Plot { series: Vec::new(), moments: Vec::new(), ..plot }.svg();
        assert!(empty.contains("clients") && !empty.contains("NaN"));
    }

    fn words(axis: &Axis, values: &[f64]) -> Vec<String> {
        axis.ruler(values.iter().copied(), [0.0, 1.0]).ticks().map(|(_, value)| number(value)).collect()
    }

    #[test]
    fn ticks_are_round_and_reach_around_all_values() {
        assert_eq!(words(&Axis::linear(""), &[0.0, 11.3]), ["0", "2", "4", "6", "8", "10", "12"]);
        assert_eq!(words(&Axis::linear(""), &[0.1, 0.58]), ["0", "0.1", "0.2", "0.3", "0.4", "0.5", "0.6"]);
        assert_eq!(words(&Axis::log(""), &[3.0, 40.0]), ["2", "5", "10", "20", "50"]);
        assert_eq!(words(&Axis::log(""), &[0.3, 4000.0]), ["0.1", "1", "10", "100", "1,000", "10,000"]);
        assert_eq!(words(&Axis::linear("").with_ticks([3.0, 15.0]), &[7.0]), ["3", "15"]);
        for values in [&[][..], &[5.0, 5.0], &[f64::NAN]] {
            assert!(words(&Axis::linear(""), values).len() > 1 && words(&Axis::log(""), values).len() > 1);
        }
    }

    #[test]
    fn numbers_are_grouped_and_have_the_digits_that_tell_something() {
        let table =
            [(1_234_567.0, "1,234,567"), (999.0, "999"), (0.25, "0.25"), (14.9, "14.9"), (-1200.4, "-1,200")];
        for (value, text) in table {
            assert_eq!(number(value), text);
        }
    }
}
