//! The table of test steps, and the commands that run each.

use crate::checkout::Checkout;
use crate::node::Channel;
use crate::process::Failure;
use crate::profile::Profile;
use crate::tally::Tally;
use crate::{checks, dashboard, native, other_browsers, platforms, rehearsals, release};

/// A test step. Steps are independent, so each can run alone.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) suite: Suite,
    pub(crate) lane: Lane,
    pub(crate) run: fn(&Checkout) -> Result<Tally, Failure>,
}

/// The commands that run a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Suite {
    /// `test` and `test --all`. Shows that the product works.
    Default,
    /// `test --all` and `test --extended`.
    Extended,
    /// `release-check`.
    Release,
}

/// When a step runs. The steps of one lane run in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    /// Builds with the `dev` profile.
    Native,
    /// Builds with other profiles, so it can run beside [`Lane::Native`] without waiting for Cargo's lock.
    Wasm,
    /// Runs after both, because it uses their builds or has timeouts that a compiler would disturb.
    Last,
    /// Starts after [`Lane::Wasm`], and runs at the lowest priority beside the other two. Its steps must
    /// have no timeouts, and must not build in `target/debug`, whose lock those lanes need.
    Idle,
}

/// All steps, in the order in which each lane runs them.
pub(crate) const STEPS: &[Step] = &[
    Step {
        name: "native",
        about: "the quick native tests of the core, the planner and the server",
        suite: Suite::Default,
        lane: Lane::Native,
        run: native::main_tests,
    },
    Step {
        name: "dashboard",
        about: "the dashboard, as `serve` builds it",
        suite: Suite::Default,
        lane: Lane::Wasm,
        run: checks::test_dashboard,
    },
    Step {
        name: "bindings",
        about: "the store and its JavaScript bindings under wasm-bindgen-test, in Node",
        suite: Suite::Default,
        lane: Lane::Wasm,
        run: checks::bindings,
    },
    Step {
        name: "seeds",
        about: "20 simulated runs with random faults, as wasm32, which must match the native ones",
        suite: Suite::Default,
        lane: Lane::Wasm,
        run: checks::seeds,
    },
    Step {
        name: "npm",
        about: "the packed npm package in Node",
        suite: Suite::Default,
        lane: Lane::Wasm,
        run: |checkout| checks::npm(checkout, Profile::Test),
    },
    Step {
        name: "e2e",
        about: "the dashboard's main paths in headless Chromium",
        suite: Suite::Default,
        lane: Lane::Wasm,
        run: |checkout| checks::e2e(checkout, Profile::Test, &["page"]),
    },
    Step {
        name: "fmt",
        about: "formatting of every crate",
        suite: Suite::Extended,
        lane: Lane::Native,
        run: checks::fmt,
    },
    Step {
        name: "tidy",
        about: "layering and version pins",
        suite: Suite::Extended,
        lane: Lane::Native,
        run: checks::tidy,
    },
    Step {
        name: "native-build",
        about: "the build for `native-rest`",
        suite: Suite::Extended,
        lane: Lane::Native,
        run: native::build_all,
    },
    Step {
        name: "doctests",
        about: "the examples in the libraries' documentation",
        suite: Suite::Extended,
        lane: Lane::Native,
        run: checks::doctests,
    },
    Step {
        name: "trunk",
        about: "Trunk builds the same dashboard that the tests use",
        suite: Suite::Extended,
        lane: Lane::Wasm,
        run: |checkout| dashboard::compare_with_trunk(checkout).map(|()| Tally::one(true)),
    },
    Step {
        name: "npm-consumers",
        about: "the packed npm package in other runtimes, bundlers and browsers",
        suite: Suite::Extended,
        lane: Lane::Wasm,
        run: |checkout| checks::npm_consumers(checkout, Profile::Test),
    },
    Step {
        name: "native-rest",
        about: "all native tests, including the simulator's, faulty processes and Valkey",
        suite: Suite::Extended,
        lane: Lane::Last,
        run: native::all,
    },
    Step {
        name: "npm-client",
        about: "the JavaScript client and its adapters on real servers and behind nginx, and the recipes",
        suite: Suite::Extended,
        lane: Lane::Last,
        run: checks::npm_client,
    },
    Step {
        name: "install",
        about: "test builds of the archive and the npm tarballs, installed and run without Rust",
        suite: Suite::Extended,
        lane: Lane::Last,
        run: |checkout| release::run(checkout, Profile::Test, Channel::Download),
    },
    Step {
        name: "live",
        about: "the archive, unpacked, and its Live view in Chromium",
        suite: Suite::Extended,
        lane: Lane::Last,
        run: |checkout| checks::live(checkout, Profile::Test),
    },
    Step {
        name: "e2e-long",
        about: "the dashboard's other tests: details, accessibility, random clicks and large inputs",
        suite: Suite::Extended,
        lane: Lane::Last,
        run: |checkout| checks::e2e(checkout, Profile::Test, &["long"]),
    },
    Step {
        name: "lint",
        about: "clippy on every crate",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::lint,
    },
    Step {
        name: "package",
        about: "library documentation and the packaged crates",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::package,
    },
    Step {
        name: "lint-js",
        about: "ESLint, tsc and Prettier on JavaScript",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::lint_js,
    },
    Step {
        name: "lint-wasm",
        about: "clippy on the libraries and the Yew example as wasm32",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::lint_wasm,
    },
    Step {
        name: "wasm",
        about: "the core's unit tests as wasm32 in Node, without the long campaigns",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::wasm,
    },
    Step {
        name: "native-bench",
        about: "tests of the benchmarks",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::native_bench,
    },
    Step {
        name: "lint-bench",
        about: "clippy on the benchmarks",
        suite: Suite::Extended,
        lane: Lane::Idle,
        run: checks::lint_bench,
    },
    Step {
        name: "build",
        about: "the dashboard's release build and its size",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: checks::release_dashboard,
    },
    Step {
        name: "wasm-all",
        about: "the tests of every portable library as wasm32 in Node, without the long campaigns",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: checks::wasm_all,
    },
    Step {
        name: "bindings-web",
        about: "the tests of `bindings`, in Chromium",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: checks::bindings_in_browser,
    },
    Step {
        name: "npm-release",
        about: "`npm` and `npm-consumers` on the optimized modules, and their sizes",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: checks::npm_release,
    },
    Step {
        name: "node-versions",
        about: "`npm` on the optimized modules, with the oldest and the newest supported Node and npm",
        suite: Suite::Release,
        lane: Lane::Wasm,
        run: platforms::node_versions,
    },
    Step {
        name: "platforms",
        about: "type checks for macOS and Windows",
        suite: Suite::Release,
        lane: Lane::Native,
        run: platforms::type_check,
    },
    Step {
        name: "e2e-release",
        about: "`e2e` and `e2e-long` on the release build, and its main paths in Firefox and WebKit",
        suite: Suite::Release,
        lane: Lane::Last,
        run: |checkout| {
            let mut tally = checks::e2e(checkout, Profile::Release, &["page", "long"])?;
            tally += other_browsers::run(checkout)?;
            Ok(tally)
        },
    },
    Step {
        name: "live-release",
        about: "`live` on the release archive",
        suite: Suite::Release,
        lane: Lane::Last,
        run: |checkout| checks::live(checkout, Profile::Release),
    },
    Step {
        name: "upgrades",
        about: "a rolling upgrade under load from each released binary: a process, a cluster and gateways",
        suite: Suite::Release,
        lane: Lane::Last,
        run: rehearsals::upgrades,
    },
    Step {
        name: "power-cuts",
        about: "power cuts under load, and a hung disk, on a loop device; needs root",
        suite: Suite::Release,
        lane: Lane::Last,
        run: rehearsals::power_cuts,
    },
];
