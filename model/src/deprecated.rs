//! The module paths and names of the first release, kept for the programs that use them. `docs/upgrade.md` lists the replacements.

/// Declares an old module with all that its replacement has, and any items that went elsewhere or were renamed.
macro_rules! moved {
    ($($old:ident => $($new:ident)::+ $({ $($more:item)* })?;)*) => {$(
        #[deprecated(note = "moved: see docs/upgrade.md")]
        pub mod $old {
            pub use crate::$($new)::+::*;
            $($($more)*)?
        }
    )*};
}

moved! {
    arms => system::branch_coverage {
        pub mod watched {
            pub use crate::variants::rules::Watched;
        }
    };
    check => search;
    diagram => tell::diagram;
    difference => tell::difference;
    engine => search::engine;
    explore => tell::explore;
    html => tell::html;
    intern => state::intern;
    mutation => tell::trials;
    observe => system::observer;
    page => tell::page;
    passing => system::tick {
        pub use crate::system::tick::{ClockFault as Stray, Tick as Passing};
    };
    probes => system::probes;
    properties => system::properties {
        pub use crate::state::Facts;
        pub use crate::system::properties::Property as Rule;
    };
    recovery => system::liveness {
        pub use crate::system::liveness::Liveness as Recovery;
    };
    reduction => system::reduction;
    refinement => system::refinement;
    replay => tell::replay;
    report => tell::report;
    saved => tell::saved {
        pub use crate::tell::act::Act;
    };
    variant => variants {
        pub mod scopes {
            pub use crate::scope::VARIANT_SCOPES;
        }
    };
    why => tell::why;
    words => tell::words {
        pub use crate::state::members;
    };
}
