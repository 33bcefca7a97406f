//! The keys of a measurement in a cluster that has other users.

use leasehold_engine::support::rng::Rng;
use leasehold_node::exit::Failure;
use leasehold_store::client::{Client, Destination, StoreClient};
use leasehold_store::kv::Listing;

use crate::cmd::kv::failure;

/// How many deletions are in flight at once.
const DELETIONS_MAX: usize = 1024;

/// A prefix that nobody else uses.
pub(super) struct Prefix {
    pub(super) text: String,
    store: StoreClient,
}

impl Prefix {
    /// Draws one. Fails unless the cluster can list its keys, as another state machine than the store cannot.
    pub(super) fn draw(destination: &Destination) -> Result<Self, Failure> {
        let client = Client::connect(destination)?;
        let store = client.with_timeout(super::FIRST_ANSWER_TIMEOUT).store();
        let prefix = Self { text: format!("bench-{:016x}/", Rng::from_system().next_u64()), store };
        match prefix.list() {
            Ok(_) => Ok(prefix),
            Err(error) => {
                Err(Failure::runtime(format!("no key-value store answers, so nothing was written: {error}")))
            }
        }
    }

    /// Deletes all keys with the prefix.
    pub(super) fn remove(&self) -> Result<(), Failure> {
        self.delete_all().map_err(|error| {
            Failure::runtime(format!("keys with the prefix {} may be left in the store: {error}", self.text))
        })
    }

    fn list(&self) -> Result<Listing, Failure> {
        self.store.list(&self.text, false).wait().map_err(|error| failure(&error))?.map_err(Failure::runtime)
    }

    /// Lists anew after each page, because the servers need not keep a listing's state while much is deleted.
    fn delete_all(&self) -> Result<(), Failure> {
        loop {
            let page = self.store.next_page(self.list()?).wait().map_err(|error| failure(&error))?;
            let Some((entries, _)) = page.map_err(Failure::runtime)?.filter(|(it, _)| !it.is_empty()) else {
                return Ok(());
            };
            for entries in entries.chunks(DELETIONS_MAX) {
                let asked: Vec<_> = entries.iter().map(|(key, _)| self.store.delete(key)).collect();
                asked.into_iter().try_for_each(|it| it.wait().map(drop)).map_err(|error| failure(&error))?;
            }
        }
    }
}
