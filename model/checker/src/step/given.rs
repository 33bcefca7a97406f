//! The kinds of input that this process's searches have given the handlers. `model/tables/inputs.md` has those of the default check.

use std::collections::BTreeSet;
use std::sync::{LazyLock, RwLock};

use spec::internal::input_kinds::InputKind;

static GIVEN: LazyLock<RwLock<foldhash::HashSet<InputKind>>> = LazyLock::new(RwLock::default);

pub fn note_given(kind: InputKind) {
    if !GIVEN.read().expect("no panics while held").contains(&kind) {
        GIVEN.write().expect("no panics while held").insert(kind);
    }
}

pub fn given_inputs() -> BTreeSet<InputKind> {
    GIVEN.read().expect("no panics while held").iter().copied().collect()
}
