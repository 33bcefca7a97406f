//! What runs beside a server's thread and reaches it through a handle: the HTTP [`page`], [`redis`]' protocol, and the resolver of
//! abandoned transactions. `node/frontends.rs` starts them.

mod availability;
mod listener;
pub mod page;
pub mod redis;
mod runtime;
pub(crate) mod transaction_resolver;
pub(crate) mod usage;

/// A file of the repository. Two packages, at different depths, compile these tests.
#[cfg(test)]
fn in_checkout(path: &str) -> String {
    let mut above = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    format!("{}/{path}", above.find(|folder| folder.join("spec").is_dir()).unwrap().display())
}
