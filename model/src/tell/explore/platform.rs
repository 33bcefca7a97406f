//! What the pages' servers do differently on Linux, on macOS and on Windows.

/// Whether every address of 127.0.0.0/8 can be bound. macOS has only 127.0.0.1.
pub(super) const HAS_LOOPBACK_NETWORK: bool = !cfg!(target_os = "macos");
