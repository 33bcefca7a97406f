//! The variants that change what a caller does with batches, checkpoints and read windows.

use std::sync::LazyLock;

use spec::internal::ReadWindow;
use spec::{Replica, Role, Rules, Value};

use super::Variant;

impl Variant {
    /// Whether it changes inputs or effects on their way, and not only a rule.
    pub fn changes_boundary(self) -> bool {
        static SUCH: LazyLock<Vec<Variant>> = LazyLock::new(|| {
            super::catalog().filter(|it| it.rule.starts_with("boundary")).map(|it| it.variant).collect()
        });
        SUCH.contains(&self)
    }

    pub(crate) fn forgets_promise_in_checkpoints(self) -> bool {
        self == Self::CheckpointForgetsPromise
    }

    /// Whether a server takes only the first read of a batch.
    pub(crate) fn cuts_batches_short(self) -> bool {
        self == Self::BatchCutShort
    }

    /// What a server tells its other threads.
    pub(crate) fn read_window<V: Value>(self, replica: &Replica<V, impl Rules>) -> Option<ReadWindow> {
        let (right, config) = (ReadWindow::of(replica), replica.config());
        let Role::Leading(leading) = replica.role() else { return right };
        match self {
            Self::WindowBeforeReported => {
                leading.lease.until.map(|until| ReadWindow { until, slot: replica.applied() })
            }
            Self::WindowUntilGrantsEnd => {
                right.map(|it| ReadWindow { until: it.until - config.lease_term + config.grant_term, ..it })
            }
            Self::WindowOfReportedSlot => right.map(|it| ReadWindow { slot: leading.reported, ..it }),
            _ => right,
        }
    }
}
