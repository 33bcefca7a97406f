#[path = "counter.rs"]
pub(crate) mod counter;
#[path = "lock.rs"]
pub(crate) mod lock;
