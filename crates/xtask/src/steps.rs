//! The table of test steps, and the commands that run each.

use crate::checkout::Checkout;
use crate::node::Channel;
use crate::process::Failure;
use crate::profile::Profile;
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{checks, dashboard, native, other_browsers, platforms, rehearsals, release};

/// A test step. Steps are independent, so each can run alone.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) tier: Tier,
    pub(crate) lane: Lane,
    pub(crate) run: fn(&Checkout) -> Result<Tally, Failure>,
}

/// The two lanes run side by side, and the steps of each in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    Foreground,
    /// Gets only the CPU time that the foreground leaves idle, so its steps must have no timeouts.
    Background,
}

/// All steps, in the order in which each lane runs them.
pub(crate) const STEPS: &[Step] = &[
    Step {
        name: "native",
        about: "the core's quick tests, unoptimized",
        tier: Tier::Default,
        lane: Lane::Background,
        run: |checkout| native::quick(checkout, &["ringlab-core".into()]),
    },
    Step {
        name: "dashboard",
        about: "the dashboard, as `serve` builds it",
        tier: Tier::Default,
        lane: Lane::Foreground,
        run: checks::test_dashboard,
    },
    Step {
        name: "bindings",
        about: "the store and its JavaScript bindings under wasm-bindgen-test, in Node",
        tier: Tier::Default,
        lane: Lane::Foreground,
        run: checks::bindings,
    },
    Step {
        name: "seeds",
        about: "20 simulated runs with random faults, as wasm32, which must match the native ones",
        tier: Tier::Default,
        lane: Lane::Foreground,
        run: checks::seeds,
    },
    Step {
        name: "npm",
        about: "the packed npm package in Node",
        tier: Tier::Default,
        lane: Lane::Foreground,
        run: |checkout| checks::npm(checkout, Profile::Test),
    },
    Step {
        name: "e2e",
        about: "the dashboard's main paths in headless Chromium",
        tier: Tier::Default,
        lane: Lane::Foreground,
        run: |checkout| checks::e2e(checkout, Profile::Test, &["page"]),
    },
    Step {
        name: "fmt",
        about: "formatting of every crate",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::fmt,
    },
    Step {
        name: "tidy",
        about: "layering and version pins",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::tidy,
    },
    Step {
        name: "lint-js",
        about: "ESLint, tsc and Prettier on JavaScript",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::lint_js,
    },
    Step {
        name: "lint",
        about: "clippy on every crate",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::lint,
    },
    Step {
        name: "lint-wasm",
        about: "clippy on the bindings and the Yew example as wasm32",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::lint_wasm,
    },
    Step {
        name: "lint-bench",
        about: "clippy on the benchmarks",
        tier: Tier::Ci,
        lane: Lane::Background,
        run: checks::lint_bench,
    },
    Step {
        name: "trunk",
        about: "Trunk builds the same dashboard that the tests use",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: |checkout| dashboard::compare_with_trunk(checkout).map(|()| Tally::one(true)),
    },
    Step {
        name: "npm-consumers",
        about: "the packed npm package in other runtimes, bundlers and browsers",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: |checkout| checks::npm_consumers(checkout, Profile::Test),
    },
    Step {
        name: "native-rest",
        about: "every crate's tests and doctests, optimized, including seeds, killed processes and Valkey",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: native::optimized,
    },
    Step {
        name: "npm-client",
        about: "the JavaScript client and its adapters on real servers and behind nginx, and the recipes",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: checks::npm_client,
    },
    Step {
        name: "e2e-long",
        about: "the dashboard's other tests: details, accessibility, random clicks and large inputs",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: |checkout| checks::e2e(checkout, Profile::Test, &["long"]),
    },
    Step {
        name: "webkit",
        about: "the dashboard's first screen and the saved store in WebKit",
        tier: Tier::Ci,
        lane: Lane::Foreground,
        run: other_browsers::webkit,
    },
    Step {
        name: "package",
        about: "library documentation and the packaged crates",
        tier: Tier::Nightly,
        lane: Lane::Background,
        run: checks::package,
    },
    Step {
        name: "wasm",
        about: "the core's unit tests as wasm32 in Node, without the slow ones",
        tier: Tier::Nightly,
        lane: Lane::Background,
        run: checks::wasm,
    },
    Step {
        name: "native-bench",
        about: "tests of the benchmarks",
        tier: Tier::Nightly,
        lane: Lane::Background,
        run: checks::native_bench,
    },
    Step {
        name: "install",
        about: "test builds of the archive and the npm tarballs, installed and run without Rust",
        tier: Tier::Nightly,
        lane: Lane::Foreground,
        run: |checkout| release::run(checkout, Profile::Test, Channel::Download),
    },
    Step {
        name: "live",
        about: "the archive, unpacked, and its Live view in Chromium",
        tier: Tier::Nightly,
        lane: Lane::Foreground,
        run: |checkout| checks::live(checkout, Profile::Test),
    },
    Step {
        name: "build",
        about: "the dashboard's release build and its size",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: checks::release_dashboard,
    },
    Step {
        name: "wasm-all",
        about: "the tests of every portable library as wasm32 in Node, without the slow ones",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: checks::wasm_all,
    },
    Step {
        name: "bindings-web",
        about: "the tests of `bindings`, in Chromium",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: checks::bindings_in_browser,
    },
    Step {
        name: "npm-release",
        about: "`npm` and `npm-consumers` on the optimized modules, and their sizes",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: checks::npm_release,
    },
    Step {
        name: "node-versions",
        about: "`npm` on the optimized modules, with the oldest and the newest supported Node and npm",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: platforms::node_versions,
    },
    Step {
        name: "platforms",
        about: "type checks for macOS and Windows",
        tier: Tier::Release,
        lane: Lane::Background,
        run: platforms::type_check,
    },
    Step {
        name: "e2e-release",
        about: "`e2e` and `e2e-long` on the release build, and its main paths and pictures in Firefox and WebKit",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: |checkout| {
            let mut tally = checks::e2e(checkout, Profile::Release, &["page", "long"])?;
            tally += other_browsers::run(checkout)?;
            Ok(tally)
        },
    },
    Step {
        name: "live-release",
        about: "`live` on the release archive",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: |checkout| checks::live(checkout, Profile::Release),
    },
    Step {
        name: "upgrades",
        about: "a rolling upgrade under load from each released binary: a process, a cluster and gateways",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: rehearsals::upgrades,
    },
    Step {
        name: "power-cuts",
        about: "power cuts under load, and a hung disk, on a loop device; needs root",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: rehearsals::power_cuts,
    },
    Step {
        name: "full-disks",
        about: "changes and deletes on a full tmpfs, following the errors' advice; needs root",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: rehearsals::full_disks,
    },
    Step {
        name: "partitions",
        about: "a cluster and two gateways while packets are dropped between network namespaces; needs root",
        tier: Tier::Release,
        lane: Lane::Foreground,
        run: rehearsals::partitions,
    },
];
