//! Seeded property tests that print a replay command on failure. Other crates get this module
//! through the `testing` feature.

use proptest::prelude::*;
use proptest::test_runner::{Config, RngSeed, TestRunner};

/// Environment variable that overrides the seed, to try new inputs or replay a failure.
const SEED_VARIABLE: &str = "RINGLAB_SEED";

/// Asserts that `property` holds for `cases` random inputs.
///
/// On failure, panics with a shrunk counterexample and a replay command that uses `test` as its
/// test filter.
///
/// ```
/// # use ringlab_core as ringlab;
/// use proptest::prelude::*;
/// use ringlab::codec::{Reader, write_varint};
/// ringlab::internal::property::holds("codec::varints_round_trip", 100, any::<u64>(), |number| {
///     let mut out = Vec::new();
///     write_varint(&mut out, number);
///     prop_assert_eq!(Reader::new(&out).varint(), Ok(number));
///     Ok(())
/// });
/// ```
pub fn holds<S: Strategy>(
    test: &str,
    cases: u32,
    inputs: S,
    property: impl Fn(S::Value) -> Result<(), TestCaseError>,
) {
    let seed = seed();
    if let Err(error) = run(seed, cases, inputs, property) {
        let package = std::env::var("CARGO_PKG_NAME").unwrap_or_else(|_| "ringlab-core".into());
        panic!(
            "{error}\nseed {seed}; replay: {SEED_VARIABLE}={seed} cargo test -p {package} {test} -- --include-ignored"
        );
    }
}

/// Returns whether `property` fails for any of `cases` random inputs. Use it with an injected bug
/// to show that the property can detect that bug.
pub fn is_broken<S: Strategy>(
    cases: u32,
    inputs: S,
    property: impl Fn(S::Value) -> Result<(), TestCaseError>,
) -> bool {
    run(seed(), cases, inputs, property).is_err()
}

fn run<S: Strategy>(
    seed: u64,
    cases: u32,
    inputs: S,
    property: impl Fn(S::Value) -> Result<(), TestCaseError>,
) -> Result<(), String> {
    let config = Config {
        cases,
        failure_persistence: None,
        rng_seed: RngSeed::Fixed(seed),
        ..Config::default()
    };
    TestRunner::new(config)
        .run(&inputs, property)
        .map_err(|error| error.to_string())
}

fn seed() -> u64 {
    let value = std::env::var(SEED_VARIABLE).ok();
    value.map_or(0, |seed| {
        seed.parse().expect("RINGLAB_SEED must be an integer")
    })
}
