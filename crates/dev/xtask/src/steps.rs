//! The table of test steps, and the commands that run each.

mod selection;
mod sources;

pub(crate) use self::selection::{GROUPS, Selection};
pub(crate) use self::sources::{Sources, TEST_CODE};
use crate::checkout::Checkout;
use crate::native::Suite;
use crate::process::Failure;
use crate::profile::Profile;
use crate::tally::Tally;
use crate::tier::Tier::{self, Ci, Default, Nightly, Release};
use crate::{
    binary, checks, dashboard, native, node, other_browsers, platforms, rehearsals, release,
    rust_page,
};

/// A test step. Steps are independent, so each can run alone and builds whatever it lacks.
#[derive(Debug)]
pub(crate) struct Step {
    pub(crate) name: &'static str,
    pub(crate) about: &'static str,
    pub(crate) tier: Tier,
    pub(crate) lane: Lane,
    /// A step that does all that this one does. A tier that has both runs only that one.
    pub(crate) covered_by: Option<&'static str>,
    pub(crate) sources: Sources,
    pub(crate) artefact: Option<Artefact>,
    pub(crate) run: Run,
}

type Run = fn(&Checkout) -> Result<Tally, Failure>;

/// The two lanes run side by side, and the steps of each in turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Lane {
    Foreground,
    /// Gets only the CPU time that the foreground leaves idle, so its steps must have no timeouts.
    Background,
}

/// A published file that a step builds or tests, and that the sources do not determine, because
/// profile-guided optimization gives another binary each time.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Artefact {
    Binary,
    AllFiles,
}

impl Step {
    pub(crate) const fn new(name: &'static str, tier: Tier, about: &'static str, run: Run) -> Step {
        Step {
            name,
            about,
            tier,
            lane: Lane::Foreground,
            covered_by: None,
            sources: Sources::AllCode,
            artefact: None,
            run,
        }
    }

    pub(crate) const fn in_background(mut self) -> Step {
        self.lane = Lane::Background;
        self
    }

    const fn covered_by(mut self, step: &'static str) -> Step {
        self.covered_by = Some(step);
        self
    }

    pub(crate) const fn reads(mut self, sources: Sources) -> Step {
        self.sources = sources;
        self
    }

    pub(crate) const fn uses(mut self, artefact: Artefact) -> Step {
        self.artefact = Some(artefact);
        self
    }
}

/// Turns the result of a build, or of another single check, into that of a step.
fn single<T>(result: Result<T, Failure>) -> Result<Tally, Failure> {
    result.map(|_| Tally::one(true))
}

/// All steps, in the order in which each lane runs them.
#[rustfmt::skip]
pub(crate) const STEPS: &[Step] = &[
    // The release check builds first, so that no later step takes long.
    Step::new("build-tests", Release, "the native tests",
        |checkout| single(native::build_tests(checkout))),
    Step::new("build-wasm", Release, "the tests of `wasm-all`",
        |checkout| single(checks::build_wasm_tests(checkout))),
    Step::new("build-npm", Release, "the npm package's optimized modules",
        |checkout| single(node::stage(checkout, Profile::Release))),
    Step::new("build", Release, "the dashboard's release build and its size",
        checks::release_dashboard),
    Step::new("build-binary", Release, "the binary, with profile-guided optimization",
        |checkout| single(binary::build(checkout, Profile::Release.into()))),
    Step::new("build-release", Release, "the archive, the npm tarballs and the crates",
        |checkout| single(release::published(checkout))).reads(Sources::Everything).uses(Artefact::AllFiles),
    Step::new("build-old", Release, "the binary of the last release",
        |checkout| single(rehearsals::build_last_release(checkout))).in_background(),

    Step::new("native", Default, "the core's quick tests, unoptimized",
        |checkout| native::quick(checkout, &["ringlab-core".into()])).in_background().covered_by("native-core"),
    Step::new("dashboard", Default, "the dashboard, as `serve` builds it",
        |checkout| single(dashboard::build(checkout, Profile::Test))).covered_by("build"),
    Step::new("bindings", Default, "the store and its JavaScript bindings under wasm-bindgen-test, in Node",
        checks::bindings).covered_by("wasm-all"),
    Step::new("seeds", Default, "20 simulated runs with random faults, as wasm32, which must match the native ones",
        checks::seeds).covered_by("wasm-all"),
    Step::new("links", Default, "the manual's links, in the repository and as it is shipped",
        checks::links).reads(Sources::Everything),
    Step::new("npm", Default, "the packed npm package in Node",
        checks::npm).reads(sources::NPM),
    Step::new("e2e", Default, "the dashboard's main paths in headless Chromium",
        checks::e2e).reads(sources::PAGE),

    Step::new("fmt", Ci, "formatting of every crate",
        checks::fmt).in_background(),
    Step::new("tidy", Ci, "layering, version pins and the committed bundles",
        checks::tidy).in_background().reads(Sources::Everything),
    Step::new("lint-js", Ci, "ESLint, tsc and Prettier on JavaScript",
        checks::lint_js).in_background(),
    Step::new("lint", Ci, "clippy on every crate",
        checks::lint).in_background(),
    Step::new("lint-wasm", Ci, "clippy on the bindings, ringlab-browser and the Yew example as wasm32",
        checks::lint_wasm).in_background().reads(Sources::Shared),
    Step::new("lint-bench", Ci, "clippy on the benchmarks",
        checks::lint_bench).in_background().reads(Sources::Shared),
    Step::new("native-core", Ci, "the core's tests, optimized",
        |checkout| native::run(checkout, Suite::Core)).in_background().reads(Sources::Shared),
    Step::new("native-sim", Ci, "the simulator's tests, including seeds of random faults",
        |checkout| native::run(checkout, Suite::Simulator)).in_background().reads(sources::SIMULATOR),
    Step::new("trunk", Ci, "Trunk builds the same dashboard that the tests use",
        |checkout| single(dashboard::compare_with_trunk(checkout))).reads(Sources::Shared),
    Step::new("yew-example", Ci, "the Yew example, built by Trunk, in Chromium",
        rust_page::example).reads(sources::YEW_EXAMPLE).uses(Artefact::Binary),
    Step::new("rust-page", Ci, "the crate ringlab-browser in Chromium: under wasm-bindgen-test, and beside JavaScript tabs",
        rust_page::test).reads(sources::NPM_CLIENT).uses(Artefact::Binary),
    Step::new("npm-consumers", Ci, "the packed npm package in other runtimes, bundlers and browsers, its examples and the tutorial",
        checks::npm_consumers).reads(sources::NPM_CONSUMERS),
    Step::new("native-server", Ci, "the server's tests, on real sockets, files and Valkey",
        |checkout| native::run(checkout, Suite::Server)).reads(sources::SERVER),
    Step::new("native-cli", Ci, "the command's tests, including clusters of processes that are killed",
        |checkout| native::run(checkout, Suite::Command)).reads(sources::COMMAND).uses(Artefact::Binary),
    Step::new("native-other", Ci, "the tests of the other crates, including the released formats, and all doctests",
        |checkout| native::run(checkout, Suite::Others)).reads(sources::OTHER_CRATES),
    Step::new("npm-client", Ci, "the JavaScript client and its adapters on real servers and behind nginx, and the recipes",
        checks::npm_client).reads(sources::NPM_CLIENT).uses(Artefact::Binary),
    Step::new("e2e-long-1", Ci, "a third of the dashboard's other tests: details, accessibility, random clicks and large inputs",
        |checkout| checks::e2e_long(checkout, "1/3")).reads(sources::PAGE),
    Step::new("e2e-long-2", Ci, "the second third of those tests",
        |checkout| checks::e2e_long(checkout, "2/3")).reads(sources::PAGE),
    Step::new("e2e-long-3", Ci, "the last third",
        |checkout| checks::e2e_long(checkout, "3/3")).reads(sources::PAGE),
    Step::new("browsers-page", Ci, "the dashboard in WebKit, and for a release also in Firefox",
        other_browsers::page).reads(sources::BROWSERS),
    Step::new("browsers-store", Ci, "the saved store in Chromium and WebKit, and for a release also in Firefox",
        other_browsers::store).reads(sources::BROWSERS),

    Step::new("package", Nightly, "library documentation and the packaged crates",
        checks::package).in_background().reads(Sources::Shared),
    Step::new("native-bench", Nightly, "tests of the benchmarks",
        checks::native_bench).in_background().reads(Sources::Shared),
    Step::new("wasm", Nightly, "the core's unit tests as wasm32 in Node, without the slow ones",
        checks::wasm).covered_by("wasm-all"),
    Step::new("edits", Nightly, "each kind of edit reaches the page under `serve`; prints how long that takes",
        checks::edits).reads(sources::BROWSERS),
    Step::new("install", Nightly, "the archive and the npm tarballs, installed and run as the README says",
        release::check).reads(Sources::Everything).uses(Artefact::AllFiles),
    Step::new("live", Nightly, "the archive, unpacked, and its Live view in Chromium",
        checks::live).reads(sources::BROWSERS).uses(Artefact::Binary),

    Step::new("platforms", Release, "type checks for macOS and Windows",
        platforms::type_check).in_background().reads(Sources::Shared),
    Step::new("wasm-all", Release, "the tests of every portable library as wasm32 in Node, without the slow ones",
        checks::wasm_all).reads(sources::SIMULATOR),
    Step::new("bindings-web", Release, "the tests of `bindings`, in Chromium",
        checks::bindings_in_browser).reads(Sources::Shared),
    Step::new("node-versions", Release, "`npm` on the optimized modules, with the oldest and the newest supported Node and npm",
        platforms::node_versions).reads(sources::NPM),
    Step::new("upgrades", Release, "a rolling upgrade under load from the last release: a process, a cluster and gateways",
        rehearsals::upgrades).reads(sources::COMMAND).uses(Artefact::Binary),
    Step::new("failovers", Release, "the gateway's failed writes, lost writes and stale reads under faults, against fixed bounds; needs root",
        rehearsals::failovers).reads(sources::COMMAND).uses(Artefact::Binary),
    Step::new("power-cuts", Release, "power cuts under load, and a hung disk, on a loop device; needs root",
        rehearsals::power_cuts).reads(sources::COMMAND).uses(Artefact::Binary),
    Step::new("full-disks", Release, "changes and deletes on a full tmpfs, following the errors' advice; needs root",
        rehearsals::full_disks).reads(sources::COMMAND).uses(Artefact::Binary),
    Step::new("partitions", Release, "a cluster and two gateways while packets are dropped between network namespaces; needs root",
        rehearsals::partitions).reads(sources::COMMAND).uses(Artefact::Binary),
];
