//! The keys and secured sockets of a simulated cluster. They test authentication against bit flips, replays that are minutes late
//! and server restarts, with keys renewed every few seconds.

use std::net::SocketAddr;
use std::time::Duration;

use leasehold_transport::{
    ClientKeys, Credentials, Entropy, Network, Origin, PrivateKey, PublicKey, RekeyPolicy, Role, Secret,
    Socket,
};

use crate::sim::plan::Plan;

/// Keys expire fast enough to be renewed many times in a run.
const POLICY: RekeyPolicy = RekeyPolicy {
    datagrams: 5_000,
    renew_after: Duration::from_secs(5),
    reject_after: Duration::from_secs(8),
    grace: Duration::from_secs(2),
};

/// Everybody's keys.
pub(crate) struct Keys {
    secret: Secret,
    servers: Vec<PrivateKey>,
    clients: Vec<PrivateKey>,
    /// The servers' and clients' public keys, known to all.
    known_servers: Vec<(Option<SocketAddr>, Vec<PublicKey>)>,
    known_clients: Vec<ClientKeys>,
}

impl Keys {
    /// The keys of a run; none if it uses no keys.
    pub(crate) fn of(
        plan: &Plan,
        addresses: &[SocketAddr],
        clients: u8,
        last_only_reads: bool,
    ) -> Option<Self> {
        if !plan.keys {
            return None;
        }
        // A separate generator, so that the run's random sequence is the same with and without keys.
        let mut entropy = Entropy::seeded(plan.seed.rotate_left(32));
        let mut make = |count: u8| (0..count).map(|_| PrivateKey::generate(&mut entropy)).collect::<Vec<_>>();
        let (servers, clients) = (make(plan.servers + plan.spares), make(clients));
        let known_servers = addresses.iter().zip(&servers).map(|(&at, key)| (Some(at), vec![key.public()]));
        let known_clients = clients.iter().enumerate().map(|(index, key)| ClientKeys {
            name: index.to_string(),
            key: vec![key.public()],
            role: if last_only_reads && index + 1 == clients.len() { Role::ReadOnly } else { Role::Operator },
        });
        Some(Self {
            secret: Secret::generate(&mut entropy),
            known_servers: known_servers.collect(),
            known_clients: known_clients.collect(),
            servers,
            clients,
        })
    }

    /// Those of a server whose file lists so many servers.
    pub(crate) fn of_server(&self, id: u8, listed: usize) -> Credentials {
        let mut credentials = self.credentials(&self.servers[usize::from(id)]);
        credentials.servers.truncate(listed);
        credentials
    }

    pub(crate) fn of_client(&self, index: u8) -> Credentials {
        self.credentials(&self.clients[usize::from(index)])
    }

    fn credentials(&self, key: &PrivateKey) -> Credentials {
        Credentials {
            key: key.clone(),
            secrets: vec![self.secret.clone()],
            servers: self.known_servers.clone(),
            clients: self.known_clients.clone(),
        }
    }
}

/// A socket on a simulated network, secured if there are credentials.
pub(crate) fn socket<N: Network>(
    network: N,
    origin: Origin,
    datagram_bytes: usize,
    credentials: Option<Credentials>,
    seed: u64,
) -> Socket<N> {
    Socket::over(network, origin, datagram_bytes, credentials, Entropy::seeded(seed)).with_policy(POLICY)
}
