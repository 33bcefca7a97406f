//! Starts a node's front ends. This is the only place that decides whether a node serves the key-value store.

use std::net::SocketAddr;
use std::sync::Arc;

use leasehold_engine::state_machine::StateMachine;
use leasehold_engine::support::error::{Error, ErrorKind};
use leasehold_engine::telemetry::LatestReport;
use leasehold_store::kv::{self, router::Router};
use spec::ServerId;

use super::notice::Notice;
use super::quota_keeper::QuotaKeeper;
use crate::config::NodeConfig;
use crate::frontend::page::Page;
use crate::frontend::redis::{self, ExpiryWatch, Redis, RedisError};
use crate::frontend::transaction_resolver;
use crate::frontend::usage::LatestUsage;
use crate::handle::Handle;
use crate::memory::Limits;

/// The front ends' validated configuration. No port is bound yet.
pub(super) struct FrontendPlan {
    redis: Option<redis::Plan>,
    /// Whether a front end serves the key-value store.
    needs_store: bool,
    is_store: bool,
}

impl FrontendPlan {
    pub(super) fn of(config: &NodeConfig) -> Result<Self, Error> {
        Page::wanted(config)?;
        let redis = redis::Plan::of(config)?;
        Ok(Self { needs_store: redis.is_some() || config.page_store.is_some(), redis, is_store: false })
    }

    pub(super) fn check_certificate(&self) -> Result<(), RedisError> {
        self.redis.as_ref().map_or(Ok(()), redis::Plan::check_certificate)
    }

    pub(super) fn expiry_watch(&self) -> Option<ExpiryWatch> {
        self.redis.as_ref()?.tls().map(ExpiryWatch::new)
    }

    /// Checks the plan against the first group's state machine.
    pub(super) fn for_machine(self, machine: &dyn StateMachine) -> Result<Self, Error> {
        let is_store = kv::is_store(machine);
        if self.needs_store && !is_store {
            return Err(Error::new(
                ErrorKind::Invalid,
                "`redis` and `page_store` are for the key-value store, and this program replicates something else: leave them out. \
                 If its state machine wraps the store, return the store's `extension()` from its own",
            ));
        }
        Ok(Self { is_store, ..self })
    }

    /// The keeper of the quota, if the state machine is the store; and where it publishes the store's usage.
    pub(super) fn quota_keeper(&self, config: &NodeConfig) -> (LatestUsage, Option<QuotaKeeper>) {
        let usage = LatestUsage::default();
        let keeper = || QuotaKeeper::new(ServerId(config.server), Limits::of_this_process(), usage.clone());
        let keeper = self.is_store.then(keeper);
        (usage, keeper)
    }

    /// Binds the ports and starts the listeners.
    pub(super) fn start(
        self,
        config: &NodeConfig,
        handle: &Handle,
        latest: &Arc<LatestReport>,
        usage: LatestUsage,
    ) -> Result<(Frontends, PendingResolver), Error> {
        let store = Router::new(handle.clone(), config.groups);
        let tls = self.redis.as_ref().and_then(redis::Plan::tls);
        let page = Page::start(config, Arc::clone(latest), usage, tls, &store)?;
        let redis = self.redis.map(|redis| redis.start(config, store.clone())).transpose()?;
        Ok((Frontends { page, redis }, PendingResolver(self.is_store.then_some(store))))
    }
}

/// The running listeners. Dropping this stops them.
#[derive(Debug)]
pub(super) struct Frontends {
    page: Option<Page>,
    redis: Option<Redis>,
}

impl Frontends {
    pub(super) fn page(&self) -> Option<SocketAddr> {
        self.page.as_ref().map(Page::address)
    }

    pub(super) fn redis(&self) -> Option<SocketAddr> {
        self.redis.as_ref().map(Redis::address)
    }

    pub(super) fn reload_certificate(&self) -> Result<bool, RedisError> {
        self.redis.as_ref().map_or(Ok(false), Redis::reload_certificate)
    }

    /// A notice for each address that is served.
    pub(super) fn notices(&self) -> impl Iterator<Item = Notice> {
        [self.page().map(Notice::Page), self.redis().map(Notice::Redis)].into_iter().flatten()
    }
}

/// The resolver of abandoned transactions, before it runs. A store needs one only once it has several groups.
pub(super) struct PendingResolver(Option<Router<Handle>>);

impl PendingResolver {
    /// Starts the resolver if it is needed and does not run yet. Returns an alarm if that fails.
    pub(super) fn start_if_needed(&mut self, groups: usize) -> Option<Notice> {
        let error = transaction_resolver::start(self.0.take_if(|_| groups > 1)?).err()?;
        Some(Notice::Alarm(format!("cannot start the thread that ends abandoned transactions: {error}")))
    }
}
