//! Accounts behind several leaders. Anybody may pay anybody, so the state cannot be partitioned.
//!
//! Write this to `0.toml`, and likewise `1.toml` and `2.toml`:
//!
//! ```toml
//! server = 0
//! data = "accounts-0"
//! servers = ["127.0.0.1:7000", "127.0.0.1:7001", "127.0.0.1:7002"]
//! groups = 3
//! insecure = true
//! ```
//!
//! Run these commands for each file, in a terminal of its own. Then type `deposit ann 10`, `pay ann bob 3` and `balance bob`.
//!
//! ```sh
//! cargo run -p leasehold -- init --config 0.toml
//! cargo run -p leasehold --example accounts -- execute 0.toml
//! ```

use std::collections::BTreeMap;
use std::error::Error;
use std::{env, io, process};

use leasehold::config::NodeConfig;
use leasehold::node::{Notice, Orderer};
use leasehold::spec::Slot;
use leasehold::state_machine::NotASnapshot;
use leasehold::{Node, StateMachine};

/// An ordinary state machine, which knows nothing of groups.
#[derive(Default)]
struct Accounts(BTreeMap<String, u64>);

impl Accounts {
    fn balance(&self, name: &str) -> u64 {
        self.0.get(name).copied().unwrap_or(0)
    }

    /// Returns the receiver's new balance.
    fn book(&mut self, from: Option<&str>, to: &str, amount: &str) -> Result<u64, &'static str> {
        let amount: u64 = amount.parse().map_err(|_| "the amount must be a whole number")?;
        self.balance(to).checked_add(amount).ok_or("too much money")?;
        if let Some(from) = from {
            self.0.insert(from.into(), self.balance(from).checked_sub(amount).ok_or("not enough money")?);
        }
        self.0.insert(to.into(), self.balance(to) + amount);
        Ok(self.balance(to))
    }
}

impl StateMachine for Accounts {
    fn apply(&mut self, _: Slot, update: &[u8]) -> Vec<u8> {
        let booked = match String::from_utf8_lossy(update).split_whitespace().collect::<Vec<_>>()[..] {
            ["deposit", to, amount] => self.book(None, to, amount),
            ["pay", from, to, amount] => self.book(Some(from), to, amount),
            _ => Err("say: deposit NAME AMOUNT, pay FROM TO AMOUNT, or balance NAME"),
        };
        booked.map_or_else(Vec::from, |balance| balance.to_string().into())
    }

    fn query(&self, name: &[u8]) -> Vec<u8> {
        self.balance(String::from_utf8_lossy(name).trim()).to_string().into()
    }

    fn snapshot(&self) -> Option<Vec<u8>> {
        Some(self.0.iter().map(|(name, balance)| format!("{name} {balance}\n")).collect::<String>().into())
    }

    fn restore(&mut self, snapshot: &[u8]) -> Result<(), NotASnapshot> {
        let account =
            |line: &str| line.split_once(' ').and_then(|(name, sum)| Some((name.into(), sum.parse().ok()?)));
        let accounts: Option<_> = String::from_utf8_lossy(snapshot).lines().map(account).collect();
        self.0 = accounts.ok_or(NotASnapshot("an account has no balance".into()))?;
        Ok(())
    }
}

fn main() {
    if let Err(error) = serve() {
        eprintln!("error: {error}");
        process::exit(1);
    }
}

/// Runs one server until its input ends.
fn serve() -> Result<(), Box<dyn Error>> {
    let alarms = |notice: &Notice| {
        if let Notice::Alarm(alarm) = notice {
            eprintln!("alarm: {alarm}");
        }
    };
    match &env::args_os().skip(1).collect::<Vec<_>>()[..] {
        [role, file] if role == "execute" => {
            let node = Node::start_merged(&NodeConfig::load(file.as_ref())?, Accounts::default(), alarms)?;
            for line in io::stdin().lines() {
                let line = line?;
                let answer = match line.strip_prefix("balance ") {
                    Some(name) => node.read(name).wait()?,
                    None => node.propose(line).wait()?.1,
                };
                println!("{}", String::from_utf8_lossy(&answer));
            }
            Ok(node.stop()?)
        }
        [role, file] if role == "order" => {
            let orderer = Orderer::start(&NodeConfig::load(file.as_ref())?, alarms)?;
            io::copy(&mut io::stdin(), &mut io::sink())?;
            Ok(orderer.stop()?)
        }
        _ => Err(
            "usage: accounts execute FILE, or accounts order FILE, where FILE is a server's configuration"
                .into(),
        ),
    }
}

#[test]
fn accounts_survive_faults_behind_three_groups() {
    leasehold::sim::Simulation::new(Accounts::default)
        .groups(3)
        .updates(|rng| match rng.below(3) {
            0 => format!("deposit {} {}", rng.below(4), rng.below(100)),
            _ => format!("pay {} {} {}", rng.below(4), rng.below(4), rng.below(100)),
        })
        .queries(|rng| rng.below(4).to_string())
        .check();
}
