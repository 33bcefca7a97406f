# The changelog's steps for programs of the last release, and nothing else.
s/\bConfiguration\b/NodeConfig/g
s/\.base\b//g
s/^use leasehold::config::NodeConfig;$/use leasehold::config::*;/
s/^use leasehold::client::\{Client, ClientError\};$/use leasehold::client::Client;/
s/\bClientError\b/leasehold::Error/g
/^use leasehold::rng::Rng;$/d
s/Rng::from_system\(\)\.next_u64\(\)/std::hash::BuildHasher::hash_one(\&std::hash::RandomState::new(), 0)/
