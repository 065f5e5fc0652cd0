//! Proves that Clippy rejects every source of nondeterminism (invariant X2).
//!
//! Each one is used here on purpose. If Clippy allows one, its `expect` is unfulfilled and the
//! `lint` step fails. None of this code runs.

use std::time::{Duration, Instant, SystemTime, SystemTimeError};

#[expect(clippy::disallowed_methods, reason = "monotonic clock")]
const _: fn() -> Instant = Instant::now;

#[expect(clippy::disallowed_methods, reason = "monotonic clock")]
const _: fn(&Instant) -> Duration = Instant::elapsed;

#[expect(clippy::disallowed_methods, reason = "wall clock")]
const _: fn() -> SystemTime = SystemTime::now;

#[expect(clippy::disallowed_methods, reason = "wall clock")]
const _: fn(&SystemTime) -> Result<Duration, SystemTimeError> = SystemTime::elapsed;

#[expect(clippy::disallowed_methods, reason = "thread scheduling")]
const _: fn(fn()) -> std::thread::JoinHandle<()> = std::thread::spawn::<fn(), ()>;

#[expect(clippy::disallowed_types, reason = "unseeded randomness")]
const _: Option<std::hash::RandomState> = None;

#[expect(clippy::disallowed_types, reason = "unspecified hash function")]
const _: Option<std::hash::DefaultHasher> = None;

#[expect(clippy::disallowed_types, reason = "random iteration order")]
const _: Option<std::collections::HashMap<u8, u8>> = None;

#[expect(clippy::disallowed_types, reason = "random iteration order")]
const _: Option<std::collections::HashSet<u8>> = None;
