//! The key-value store, through its own client, Redis and HTTP.

mod backup;
mod clients;
mod feed;
mod partitions;
mod quota;
mod redis;
mod redis_clients;
mod router;
mod scripts;
