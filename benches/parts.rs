//! Microbenchmarks: `cargo bench -p benches`. Arguments after `--` select rows by name prefix.
//!
//! Each row is timed repeatedly for four seconds and reports the median, the 90th percentile and elements per second.
//! `--test` runs each row once, as a smoke test.

mod codec;
mod floor;
mod handlers;
mod log;
mod search;

use std::time::{Duration, Instant};

use hdrhistogram::Histogram;

const WARM_UP: Duration = Duration::from_millis(500);
const MEASURED: Duration = Duration::from_secs(4);
/// Minimum number of samples, even if each takes seconds.
const TIMES_MIN: u64 = 3;

pub(crate) struct Bench {
    words: Vec<String>,
    is_test: bool,
}

fn main() {
    let (options, words): (Vec<_>, Vec<_>) =
        std::env::args().skip(1).partition(|argument| argument.starts_with("--"));
    let bench = Bench { words, is_test: options.iter().any(|option| option == "--test") };
    [floor::run, handlers::run, codec::run, log::run, search::run].iter().for_each(|run| run(&bench));
}

impl Bench {
    /// Times a routine that handles `elements` elements.
    pub(crate) fn time(&self, name: &str, elements: u64, mut routine: impl FnMut()) {
        self.time_on(name, elements, || (), |()| routine());
    }

    /// Like `time`, with a fresh input from `make` for each run. `make` is not timed.
    pub(crate) fn time_on<T>(
        &self,
        name: &str,
        elements: u64,
        mut make: impl FnMut() -> T,
        mut routine: impl FnMut(&mut T),
    ) {
        self.tell(name, elements, || {
            let mut made = make();
            let begun = Instant::now();
            routine(&mut made);
            begun.elapsed()
        });
    }

    /// Samples and reports a routine that times itself.
    pub(crate) fn tell(&self, name: &str, elements: u64, mut once: impl FnMut() -> Duration) {
        if !self.words.is_empty() && !self.words.iter().any(|word| name.starts_with(word.as_str())) {
            return;
        }
        if self.is_test {
            once();
            return println!("{name}: it works");
        }
        let (begun, mut times) = (Instant::now(), Histogram::<u64>::new(3).expect("three digits are few"));
        while begun.elapsed() < WARM_UP + MEASURED || times.len() < TIMES_MIN {
            let took = u64::try_from(once().as_nanos()).unwrap_or(u64::MAX);
            if begun.elapsed() > WARM_UP {
                times.record(took).expect("it grows with what it is given");
            }
        }
        #[expect(clippy::cast_precision_loss, reason = "three digits are told")]
        let nanos = |part| times.value_at_quantile(part) as f64 / elements as f64;
        let (median, most) = (nanos(0.5), nanos(0.9));
        println!("{name:<36} {median:>12.1} ns, at most {most:>12.1}; {:>12.0} a second", 1e9 / median);
    }
}
