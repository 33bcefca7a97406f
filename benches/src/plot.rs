//! SVG plots in one style, drawn by plotters: linear or logarithmic axes with units, and a colour-blind-safe palette (Okabe and Ito).

use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::combinators::LogCoord;
use plotters::coord::ranged1d::{DefaultFormatting, KeyPointHint};
use plotters::coord::types::RangedCoordf64;
use plotters::element::DashedPathElement;
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

const FONT: (&str, u32) = ("sans-serif", 15);
/// The height of a row of the legend, and the width of its sample of a line.
const ROW_PX: i32 = 20;
const SAMPLE_PX: i32 = 20;
/// The room for the labels of the axes.
const LEFT_PX: i32 = 70;
const BELOW_PX: i32 = 44;
/// The most ticks on an axis.
const TICKS: usize = 7;
/// The smallest value on a logarithmic axis.
const LOG_MIN: f64 = 1e-9;

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawn = Result<(), DrawingAreaErrorKind<std::io::Error>>;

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

    fn rgb(self) -> RGBColor {
        match self {
            Self::Grey => RGBColor(0x59, 0x63, 0x6E),
            Self::Blue => RGBColor(0x00, 0x72, 0xB2),
            Self::Orange => RGBColor(0xD5, 0x5E, 0x00),
            Self::Green => RGBColor(0x00, 0x9E, 0x73),
            Self::Pink => RGBColor(0xCC, 0x79, 0xA7),
            Self::Yellow => RGBColor(0xB5, 0x89, 0x00),
            Self::Sky => RGBColor(0x56, 0xB4, 0xE9),
            Self::Violet => RGBColor(0x7A, 0x4F, 0xB5),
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

    /// Draws the series through these pixels.
    fn draw(&self, area: &Area<'_>, pixels: &[(i32, i32)]) -> Drawn {
        let (colour, line) = (self.colour.rgb(), self.colour.rgb().stroke_width(2));
        let dots = |radius: i32, opacity| {
            pixels
                .iter()
                .try_for_each(|&at| area.draw(&Circle::new(at, radius, colour.mix(opacity).filled())))
        };
        match self.mark {
            Mark::Cloud => return dots(2, 0.6),
            Mark::LineWithDots | Mark::DashesWithDots => dots(4, 1.0)?,
            Mark::Line | Mark::Dashes => {}
        }
        match self.mark {
            Mark::Dashes | Mark::DashesWithDots => {
                area.draw(&DashedPathElement::new(pixels.to_vec(), 6, 4, line))
            }
            _ => area.draw(&PathElement::new(pixels, line)),
        }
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
    pub(crate) fn pixels(self) -> (u32, u32) {
        match self {
            Self::Wide => (760, 380),
            Self::Half => (380, 290),
            Self::Third => (252, 220),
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
        let mut svg = String::new();
        self.draw(&SVGBackend::with_string(&mut svg, self.size.pixels()).into_drawing_area())
            .expect("drawing into a string cannot fail");
        let style = "class=\"plot\" role=\"img\" style=\"max-width:100%;height:auto\"";
        svg.replacen("<svg", &format!("<svg {style}"), 1).replacen(
            '>',
            &format!(">\n<title>{}</title>", escaped(&self.title)),
            1,
        )
    }

    fn draw(&self, area: &Area<'_>) -> Drawn {
        area.fill(&WHITE)?;
        let top = self.draw_legend(area)? + if self.moments.is_empty() { ROW_PX / 2 } else { ROW_PX };
        let points = || self.series.iter().flat_map(|series| &series.points);
        let xs = points().map(|point| point.0).chain(self.moments.iter().map(|moment| moment.0));
        let intervals = self.series.iter().flat_map(|series| &series.intervals);
        let ys = points().map(|point| point.1).chain(intervals.flat_map(|&(_, low, high)| [low, high]));
        let mut chart = ChartBuilder::on(area)
            .margin_top(top)
            .margin_right(24)
            .x_label_area_size(BELOW_PX)
            .y_label_area_size(LEFT_PX)
            .build_cartesian_2d(self.x.ruler(xs), self.y.ruler(ys))?;
        chart
            .configure_mesh()
            .max_light_lines(0)
            .bold_line_style(RGBColor(0xE1, 0xE4, 0xE8))
            .label_style(FONT)
            .x_desc(&self.x.label)
            .y_desc(&self.y.label)
            .x_label_formatter(&|&value| number(value))
            .y_label_formatter(&|&value| number(value))
            .draw()?;
        let (Range { start: top, end: bottom }, grey) =
            (chart.plotting_area().get_pixel_range().1, Colour::Grey.rgb());
        for (at, word) in &self.moments {
            let (x, _) = chart.backend_coord(&(*at, chart.y_range().start));
            area.draw(&DashedPathElement::new([(x, top), (x, bottom)], 3, 3, grey))?;
            area.draw(&Text::new(word.as_str(), (x, top - ROW_PX + 4), FONT))?;
        }
        for series in &self.series {
            let bar = |&(x, low, high)| ErrorBar::new_vertical(x, low, low, high, series.colour.rgb(), 10);
            chart.draw_series(series.intervals.iter().map(bar))?;
            let points = series.points.iter().filter(|(x, y)| x.is_finite() && y.is_finite());
            series.draw(area, &points.map(|point| chart.backend_coord(point)).collect::<Vec<_>>())?;
        }
        area.present()
    }

    /// Draws one entry per name and style above the chart, where it hides no data. Returns the legend's height.
    fn draw_legend(&self, area: &Area<'_>) -> Result<i32, DrawingAreaErrorKind<std::io::Error>> {
        let style = TextStyle::from(FONT).pos(Pos::new(HPos::Left, VPos::Center));
        let (mut told, mut x, mut height) = (Vec::new(), i32::MAX, 0);
        for series in self.series.iter().filter(|series| !series.name.is_empty()) {
            if told.contains(&(&series.name, series.colour, series.mark)) {
                continue;
            }
            told.push((&series.name, series.colour, series.mark));
            let width = 2 * SAMPLE_PX + area.estimate_text_size(&series.name, &style)?.0.cast_signed();
            if x.saturating_add(width) > area.dim_in_pixel().0.cast_signed() {
                (x, height) = (LEFT_PX, height + ROW_PX);
            }
            let y = height - ROW_PX / 2;
            series.draw(area, &[(x, y), (x + SAMPLE_PX - 6, y)])?;
            area.draw(&Text::new(series.name.as_str(), (x + SAMPLE_PX, y), &style))?;
            x += width;
        }
        Ok(height)
    }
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

/// One of plotters' two scales, so that one type serves both kinds of axis.
struct Ruler {
    is_log: bool,
    range: Range<f64>,
    ticks: Option<Vec<f64>>,
}

impl Ranged for Ruler {
    type FormatOption = DefaultFormatting;
    type ValueType = f64;

    fn map(&self, value: &f64, pixels: (i32, i32)) -> i32 {
        match self.is_log {
            true => LogCoord::from(self.range().log_scale()).map(&value.max(LOG_MIN), pixels),
            false => RangedCoordf64::from(self.range()).map(value, pixels),
        }
    }

    fn key_points<Hint: KeyPointHint>(&self, _: Hint) -> Vec<f64> {
        self.ticks.clone().unwrap_or_else(|| match self.is_log {
            true => LogCoord::from(self.range().log_scale()).key_points(TICKS),
            false => RangedCoordf64::from(self.range()).key_points(TICKS),
        })
    }

    fn range(&self) -> Range<f64> {
        self.range.clone()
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

    /// A range around these values, with a little room at its ends.
    fn ruler(&self, values: impl Iterator<Item = f64>) -> Ruler {
        let given = self.reach.iter().chain(self.ticks.iter().flatten()).copied();
        let values = values.chain(given).filter(|value| value.is_finite());
        let (low, high) = values.fold((f64::MAX, f64::MIN), |(low, high), at| (low.min(at), high.max(at)));
        let (low, high) = if low > high { (1.0, 1.0) } else { (low, high) };
        let room = if high > low { (high - low) / 25.0 } else { 1.0 };
        let range = match (self.is_log, &self.ticks) {
            (true, Some(_)) => low.max(LOG_MIN) / 1.2..high.max(LOG_MIN) * 1.2,
            // Whole decades, so that there are two ticks at least.
            (true, None) => {
                let [low, high] = [low, high].map(|end| end.max(LOG_MIN).log10());
                10_f64.powf(low.floor())..10_f64.powf(high.ceil().max(low.floor() + 1.0)) * 1.01
            }
            (false, Some(_)) => low - room..high + room,
            (false, None) => low..high + room,
        };
        Ruler { is_log: self.is_log, range, ticks: self.ticks.clone() }
    }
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
            assert!(svg.replace('\n', "").contains(tick), "{tick}: {svg}");
        }
        assert!(!svg.contains("NaN"));
        let empty = Plot { series: Vec::new(), moments: Vec::new(), ..plot }.svg();
        assert!(empty.contains("clients") && !empty.contains("NaN"));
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
