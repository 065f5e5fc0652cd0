//! Says which files a step reads. The release check repeats the step when one of them changes.

/// Git pathspecs of the tests that start processes or browsers. No build includes them, so correcting
/// one repeats only the steps that read it. All other code is shared by every step.
pub(crate) const TEST_CODE: &[&str] = &[
    "crates/ringlab-cli/tests/*.rs",
    "crates/ringlab-server/tests/*.rs",
    "crates/ringlab-wasm/npm/test/*.mjs",
    "packaging/test/*.mjs",
    "web/e2e/*.mjs",
    // Several suites import these.
    ":!*/npm/test/browser.mjs",
    ":!*/npm/test/client/vitest.mjs",
    ":!*/npm/test/harness.mjs",
    ":!*/npm/test/tier.mjs",
    ":!*/npm/test/workspace.mjs",
];

#[derive(Clone, Copy, Debug)]
pub(crate) enum Sources {
    /// The code outside [`TEST_CODE`].
    Shared,
    /// The shared code, the tests that these Git pathspecs select, and each page of the manual whose
    /// path is in a string of those tests.
    Tests(&'static [&'static str]),
    /// The shared code and all tests.
    AllCode,
    /// All code and the whole manual.
    Everything,
}

pub(super) const SIMULATOR: Sources = Sources::Tests(&[
    "crates/dev/ringlab-campaign/*.rs",
    "crates/ringlab-sim/*.rs",
]);
pub(super) const SERVER: Sources =
    Sources::Tests(&["crates/ringlab-db/*.rs", "crates/ringlab-server/*.rs"]);
pub(super) const COMMAND: Sources = Sources::Tests(&["crates/ringlab-cli/*.rs"]);
pub(super) const OTHER_CRATES: Sources = Sources::Tests(&[
    "*.rs",
    ":!crates/dev/ringlab-bench",
    ":!crates/dev/ringlab-campaign",
    ":!crates/ringlab-cli",
    ":!crates/ringlab-db",
    ":!crates/ringlab-server",
    ":!crates/ringlab-sim",
    // Its tests name the pages of a repository that they create.
    ":!crates/dev/xtask/src/release_check",
]);

pub(super) const NPM: Sources = Sources::Tests(&[
    "*/npm/test/*",
    ":!*/npm/test/client/*",
    ":!*/npm/test/consumers.mjs",
    ":!*/npm/test/examples.mjs",
    ":!*/npm/test/tutorial*.mjs",
]);
pub(super) const NPM_CONSUMERS: Sources =
    Sources::Tests(&["*/npm/test/*", ":!*/npm/test/client/*"]);
pub(super) const NPM_CLIENT: Sources = Sources::Tests(&["*/npm/test/*"]);
pub(super) const YEW_EXAMPLE: Sources = Sources::Tests(&[
    "packaging/test/todos.mjs",
    "packaging/test/yew-app.mjs",
    "*/npm/test/client/servers.mjs",
]);

/// The dashboard's tests in Chromium.
pub(super) const PAGE: Sources = Sources::Tests(&[
    "web/e2e",
    ":!*.browsers.mjs",
    ":!*.live.mjs",
    "*/npm/test/tutorial-steps.mjs",
]);
/// The other tests that use `web/e2e/support`.
pub(super) const BROWSERS: Sources = Sources::Tests(&[
    "web/e2e",
    ":!*.spec.mjs",
    "*/npm/test/other-browsers.mjs",
    "*/npm/test/tabs-random.mjs",
]);
