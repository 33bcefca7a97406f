//! Has no code. Its manifest says why it exists.
