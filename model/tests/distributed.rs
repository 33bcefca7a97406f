//! `model check` on several processes, and with checkpoints: real processes on loopback addresses. `ci/model/distributed.sh` runs the long tests.

mod checkpoints;
mod figures;
mod processes;
mod refusals;
