//! New keys for a demo or benchmark cluster. Unlike in production, they are all in one directory.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use leasehold_transport::{Entropy, KeyFileError, PrivateKey, Secret};

const CLIENT_KEY: &str = "client.key";
const SECRET: &str = "cluster.secret";

/// Key files for the servers and one client.
#[derive(Clone, Debug)]
pub struct FreshKeys {
    directory: PathBuf,
    /// The servers' public keys.
    servers: Vec<String>,
    /// The authorised clients, in TOML.
    clients: String,
}

impl FreshKeys {
    /// Writes new keys to a directory. The client is named `client` and has every permission.
    ///
    /// # Errors
    /// If a file already exists or cannot be written. The error names it.
    pub fn write(directory: &Path, servers: u8, client: &str) -> Result<Self, KeyFileError> {
        let key = make(&directory.join(CLIENT_KEY))?;
        Secret::generate(&mut Entropy::system()).save(&directory.join(SECRET))?;
        let clients = format!("\n[[clients]]\nname = {client:?}\nkey = \"{key}\"\nrole = \"operator\"\n");
        let mut keys = Self { directory: directory.into(), servers: Vec::new(), clients };
        (0..servers).try_for_each(|_| keys.add())?;
        Ok(keys)
    }

    /// Writes the key of one more server.
    ///
    /// # Errors
    /// If a file already exists or cannot be written. The error names it.
    pub fn add(&mut self) -> Result<(), KeyFileError> {
        let file = self.directory.join(server_key(self.servers.len()));
        self.servers.push(make(&file)?);
        Ok(())
    }

    /// The client's private key.
    #[must_use]
    pub fn client(&self) -> PathBuf {
        self.directory.join(CLIENT_KEY)
    }

    /// The last part of a server's TOML configuration, which must be in the same directory as the keys.
    #[must_use]
    pub fn settings(&self, server: u8) -> String {
        format!("key = \"{}\"\n{}{}", server_key(server), self.shared(), self.clients)
    }

    /// The last part of the client's configuration, which must be in the same directory as the keys.
    #[must_use]
    pub fn client_settings(&self) -> String {
        format!("key = \"{CLIENT_KEY}\"\n{}", self.shared())
    }

    /// The key settings common to all configurations.
    fn shared(&self) -> String {
        format!("secret = \"{SECRET}\"\nserver_keys = {:?}\n", self.servers)
    }
}

fn server_key(server: impl Display) -> String {
    format!("{server}.key")
}

/// Writes a new private key and returns its public key.
fn make(file: &Path) -> Result<String, KeyFileError> {
    let key = PrivateKey::generate(&mut Entropy::system());
    key.save(file).map(|()| key.public().to_string())
}

#[cfg(test)]
mod tests {
    use std::fs;

    use leasehold_node::config::NodeConfig;

    use super::*;

    #[test]
    fn servers_are_configured_with_them_as_they_are() {
        let directory = tempfile::tempdir().unwrap();
        let keys = FreshKeys::write(directory.path(), 2, "load").unwrap();
        PrivateKey::load(&keys.client()).unwrap();
        for server in 0..2 {
            let file = directory.path().join(format!("{server}.toml"));
            let head = "data = \"data\"\nservers = [\"192.0.2.1:1\", \"192.0.2.2:1\"]\n";
            fs::write(&file, format!("server = {server}\n{head}{}", keys.settings(server))).unwrap();
            NodeConfig::load(&file).unwrap().credentials().unwrap();
        }
    }
}
