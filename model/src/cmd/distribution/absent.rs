//! What a build without the feature `distributed` says to its options.

use model::exit::{Exit, Failure};
use model::search::{Method, Request};

use super::{Distribution, Searched};

pub(crate) fn search(_: &Distribution, _: Method, _: &Request, _: bool) -> Result<Searched, Failure> {
    Err(missing())
}

pub(crate) fn serve(_: &Distribution, _: Method, _: &Request) -> Result<Exit, Failure> {
    Err(missing())
}

fn missing() -> Failure {
    Failure::new(
        Exit::Usage,
        "--processes, --hosts and --checkpoint need the feature `distributed`, which this program was built without.\n\
         In the repository:  cargo run --release -p model --features distributed -- check …\n\
         To install it:      cargo install --locked --git REPOSITORY model --features distributed",
    )
}
