//! Checks that users can name the types in the documented API.

use crate::checkout::Checkout;
use crate::checks;
use crate::process::{self, Failure};
use crate::tally::Tally;

/// The crates whose documentation users read, apart from `ringlab`, which only re-exports.
const DOCUMENTED: [&str; 8] = [
    "ringlab-browser",
    "ringlab-client",
    "ringlab-core",
    "ringlab-db",
    "ringlab-keyfile",
    "ringlab-plan",
    "ringlab-server",
    "ringlab-sim",
];
/// `RUSTC_BOOTSTRAP` reruns some build scripts, which would invalidate the other builds in `target/`.
const TARGET: &str = "target/api";

/// Writes the documentation as JSON, and has `nameable.mjs` print each type that is not exported.
pub(crate) fn check(checkout: &Checkout) -> Result<Tally, Failure> {
    process::run(
        checkout
            .cargo()
            .args(["doc", "--no-deps", "--lib", "--all-features"])
            .args(["--target-dir", TARGET])
            .args(DOCUMENTED.map(|name| format!("--package={name}")))
            .env("RUSTC_BOOTSTRAP", "1")
            .env(
                "RUSTDOCFLAGS",
                "-Zunstable-options --output-format=json --cap-lints=allow",
            ),
    )?;
    let files = DOCUMENTED.map(|name| format!("{TARGET}/doc/{}.json", name.replace('-', "_")));
    let mut node = checkout.command("node");
    Ok(checks::check(
        node.arg("crates/dev/xtask/nameable.mjs").args(files),
    ))
}
