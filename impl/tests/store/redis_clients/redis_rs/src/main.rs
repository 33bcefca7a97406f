//! redis-rs outlives its server. Arguments: the Sentinels' ports.

use std::thread::sleep;
use std::time::Duration;

use redis::sentinel::Sentinel;
use redis::{RedisResult, TypedCommands};

fn main() -> RedisResult<()> {
    let addresses = std::env::args().skip(1).map(|port| format!("redis://127.0.0.1:{port}"));
    let mut sentinel = Sentinel::build(addresses.collect())?;
    let master = sentinel.master_for("leasehold", None)?.get_connection_info().addr().to_string();
    println!("{}", master.rsplit(':').next().unwrap_or_default());
    while !is_killed(&mut sentinel).inspect_err(|error| eprintln!("{error}")).unwrap_or(false) {
        sleep(Duration::from_millis(200));
    }
    Ok(())
}

fn is_killed(sentinel: &mut Sentinel) -> RedisResult<bool> {
    let mut store = sentinel.master_for("leasehold", None)?.get_connection()?;
    store.incr("rust", 1)?;
    store.exists("killed")
}
