//! Clients that move money between accounts, and audit the total.

use std::rc::Rc;

use leasehold_engine::support::rng::Rng;
use leasehold_store::client::Client;
use leasehold_store::kv::router::{Groups, Router, Scan};
use leasehold_store::kv::{Action, Change, Step};

use super::activity::Activity;
use super::context::{Context, Stage};
use super::{readers, writers};
use crate::sim::checks::reference::tag_step;
use crate::sim::plan::one_of;

const PREFIX: &[u8] = b"account";

/// Pays until the last writes are due, and then until one payment has succeeded. Accounts begin empty and may be overdrawn.
pub(super) async fn pay_on(router: Router<Client>, context: Rc<Context>) -> bool {
    let mut rng = context.rng();
    loop {
        let is_last = context.stage.get() >= Stage::LastWrites;
        if pay(&router, &context, &mut rng).await && is_last {
            return true;
        }
        router.reach().pause(context.think(&mut rng)).await;
    }
}

async fn pay(router: &Router<Client>, context: &Context, rng: &mut Rng) -> bool {
    let from = one_of(rng, &context.data.accounts);
    let others: Vec<_> = context.data.accounts.iter().filter(|&other| *other != from).cloned().collect();
    let (to, tag) = (one_of(rng, &others), context.next_tag());
    let mut steps =
        vec![tag_step(&from, tag.clone()), Step::new(from, Action::Add(-1)), Step::new(to, Action::Add(1))];
    steps.sort_by(|one, other| one.key.cmp(&other.key)); // The reference keeps outcomes in this order.
    let is_paid = writers::submit(router, context, Change::steps(steps), tag).await;
    context.payments.set(context.payments.get() + u64::from(is_paid));
    is_paid
}

/// Reads all accounts, in one transaction or from the frozen store, until that has succeeded after the last writes. Each state of the
/// reference has the total 0, so a reader that finds one has found that.
pub(super) async fn audit_on(router: Router<Client>, context: Rc<Context>) -> bool {
    let mut rng = context.rng();
    loop {
        let is_last = context.stage.get() >= Stage::LastReads;
        let is_audited = match rng.percent(50) {
            true => readers::read(&router, &context, &context.data.accounts).await,
            false => context.ended(Activity::List, scan_frozen(&router, &context).await.is_some()),
        };
        context.audits.set(context.audits.get() + u64::from(is_audited));
        if is_audited && is_last {
            return true;
        }
        router.reach().pause(context.think(&mut rng)).await;
    }
}

/// None if the store did not stay frozen, or did not answer.
async fn scan_frozen(router: &Router<Client>, context: &Context) -> Option<()> {
    let since = context.version();
    let frozen = router.freeze().await.ok()?;
    let page = router.scan(Scan { prefix: PREFIX.into(), after: None, max: u32::MAX, values: true }).await;
    let (Ok(true), Ok((found, false, _))) = (router.thaw(&frozen).await, page) else { return None };
    let mut pairs: Vec<_> = found.into_iter().map(|(key, entry)| (key, entry.value)).collect();
    pairs.sort();
    let history = &context.reference.borrow().history;
    context.check_read("an audit of the frozen store", history.whole(PREFIX, pairs), since);
    Some(())
}
