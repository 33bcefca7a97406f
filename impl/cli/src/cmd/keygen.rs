//! `leasehold keygen`: makes a private key or a cluster's secret.

use std::path::PathBuf;

use clap::Args;
use leasehold_node::exit::{Exit, Failure, print};
use leasehold_transport::{Entropy, PrivateKey, Secret};

const EXAMPLES: &str = "\
Examples:
  leasehold keygen server-0.key             on each server and for each client; prints the public key
  leasehold keygen --secret cluster.secret  once; copy it to every server and client
  leasehold keygen --public server-0.key    prints the public key again

In the configuration of server 0:
  key = \"server-0.key\"
  secret = \"cluster.secret\"
  server_keys = [\"public:…\", \"public:…\", \"public:…\"]    # of every server, in order
  [[clients]]
  name = \"ann\"
  key = \"public:…\"
  role = \"read-write\"                     # or \"read-only\"; \"operator\" for `leasehold members`

To rotate a server's key without downtime: list both public keys (`[\"public:OLD\", \"public:NEW\"]`) on every server
and client, restarting one at a time; switch the server to the new private key; then remove the old key everywhere.
Rotate a client's key the same way, in `clients`.
To rotate the secret: set `secret = [\"OLD\", \"NEW\"]` everywhere, one server at a time; then `[\"NEW\", \"OLD\"]`;
then \"NEW\".";

#[derive(Args, Debug)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// The file to write; an existing file is never overwritten
    #[arg(value_name = "FILE")]
    file: PathBuf,
    /// Generate a cluster secret instead of a key
    #[arg(long, conflicts_with = "public")]
    secret: bool,
    /// Only print the public key of the private key in FILE
    #[arg(long)]
    public: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<Exit, Failure> {
    let path = &arguments.file;
    let failed = |error| Failure::usage(error);
    if arguments.secret {
        Secret::generate(&mut Entropy::system()).save(path).map_err(failed)?;
        eprintln!("wrote a cluster's secret to {}; every server and client needs a copy", path.display());
        return Ok(Exit::Done);
    }
    let key = if arguments.public {
        PrivateKey::load(path).map_err(failed)?
    } else {
        let key = PrivateKey::generate(&mut Entropy::system());
        key.save(path).map_err(failed)?;
        eprintln!("wrote a private key to {}; its public key is", path.display());
        key
    };
    print(&key.public())?;
    Ok(Exit::Done)
}
