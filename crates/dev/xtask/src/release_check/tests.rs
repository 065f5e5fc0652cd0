//! Tests of what the release check remembers, in a small repository whose steps are shell scripts.

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;

use super::*;
use crate::dist::Archive;
use crate::profile::Profile;
use crate::steps::{Artefact, Sources};
use crate::tally::Tally;
use crate::tier::Tier;
use crate::{files, process};

/// Notes that the step `name` has run. The files in `target/` that are named after it decide how it ends.
fn act(checkout: &Checkout, name: &str) -> Result<Tally, Failure> {
    let script =
        format!("echo {name} >> target/ran; [ ! -e target/{name}.sh ] || . target/{name}.sh");
    process::run(checkout.command("sh").args(["-c", &script]))?;
    let is_interrupted = checkout.path(&format!("target/{name}.stop")).exists();
    assert!(!is_interrupted, "the test interrupts this step");
    Ok(Tally::one(true))
}

const STEPS: [Step; 4] = [
    Step::new("code", Tier::Ci, "", |checkout| act(checkout, "code")),
    Step::new("binary", Tier::Ci, "", |checkout| act(checkout, "binary"))
        .reads(Sources::Shared)
        .uses(Artefact::Binary),
    Step::new("named", Tier::Ci, "", |checkout| act(checkout, "named"))
        .reads(Sources::Tests(&["crates/ringlab-cli"])),
    Step::new("whole", Tier::Ci, "", |checkout| act(checkout, "whole")).reads(Sources::Everything),
];
const ALL: &str = "code binary named whole";
const AGAIN: Options = Options {
    again: true,
    time_limit: None,
};

struct Repository(Checkout);

impl Repository {
    fn new(name: &str) -> Repository {
        let root = std::env::temp_dir().join(format!("xtask-{name}-{}", std::process::id()));
        let repository = Repository(Checkout::at(&root));
        repository.write(".gitignore", "/target");
        repository.write("lib.rs", "1");
        let test = r#"include_str!("../docs/store.md") // See `docs/speed.md`."#;
        repository.write("crates/ringlab-cli/tests/docs.rs", test);
        repository.write("docs/store.md", "1");
        repository.write("docs/speed.md", "1");
        repository.git(&["init", "--quiet"]);
        repository.git(&["add", "."]);
        repository
    }

    fn after_a_pass(name: &str) -> Repository {
        let repository = Repository::new(name);
        assert_eq!(repository.check(), (true, ALL.into()));
        repository
    }

    fn git(&self, args: &[&str]) {
        process::run(self.0.command("git").args(args)).unwrap();
    }

    fn write(&self, path: &str, text: &str) {
        files::write(&self.0.path(path), text).unwrap();
    }

    fn remove(&self, path: &str) {
        fs::remove_file(self.0.path(path)).unwrap();
    }

    fn binary(&self) -> PathBuf {
        Archive::locate(&self.0, Profile::Release).unwrap().binary()
    }

    fn check(&self) -> (bool, String) {
        self.check_with(Options::default())
    }

    /// Returns whether the check has passed, and the steps that it ran.
    fn check_with(&self, options: Options) -> (bool, String) {
        self.write("target/ran", "");
        let passed = run(&self.0, &STEPS.each_ref(), options).unwrap();
        let ran = files::read(&self.0.path("target/ran")).unwrap();
        (passed, Vec::from_iter(ran.lines()).join(" "))
    }
}

impl Drop for Repository {
    fn drop(&mut self) {
        fs::remove_dir_all(self.0.root()).ok();
    }
}

#[test]
fn a_change_repeats_the_steps_that_read_the_file() {
    let repository = Repository::after_a_pass("change");
    for (file, repeated) in [
        ("target/ignored", ""),
        ("docs/speed.md", "whole"),
        ("docs/picture.png", "whole"),
        ("docs/store.md", "named whole"),
        ("notes/store.md", "whole"),
        ("crates/ringlab-cli/tests/cli/keys.rs", "code named whole"),
        ("web/e2e/smoke.spec.mjs", "code whole"),
        ("crates/ringlab-wasm/npm/test/harness.mjs", ALL),
        ("crates/ringlab-server/tests/fixtures/0.9.0.tar.gz", ALL),
        ("docs/examples/nodes.csv", ALL),
        ("crates/ringlab-core/README.md", ALL),
        ("lib.rs", ALL),
        ("untracked.rs", ALL),
    ] {
        repository.write(file, "2");
        assert_eq!(repository.check(), (true, repeated.into()), "{file}");
    }
    repository.remove("lib.rs");
    assert_eq!(repository.check(), (true, ALL.into()));
    repository.git(&["add", "."]);
    assert_eq!(repository.check(), (true, "".into()));
    assert_eq!(repository.check_with(AGAIN), (true, ALL.into()));
}

#[test]
fn a_failure_overrides_an_earlier_pass() {
    let repository = Repository::after_a_pass("failed");
    repository.write("target/named.sh", "false");
    assert_eq!(repository.check_with(AGAIN), (false, ALL.into()));
    assert_eq!(repository.check(), (false, "named".into()));
    repository.remove("target/named.sh");
    assert_eq!(repository.check(), (true, "named".into()));
}

#[test]
fn an_interruption_overrides_an_earlier_pass() {
    let repository = Repository::after_a_pass("interrupted");
    repository.write("target/named.stop", "");
    assert!(catch_unwind(AssertUnwindSafe(|| repository.check_with(AGAIN))).is_err());
    repository.remove("target/named.stop");
    assert_eq!(repository.check(), (true, "named".into()));
}

#[test]
fn a_step_during_which_a_source_changed_passes_for_neither_version() {
    let repository = Repository::new("edited");
    repository.write("target/whole.sh", "printf 2 > docs/speed.md");
    assert_eq!(repository.check(), (false, ALL.into()));
    repository.remove("target/whole.sh");
    assert_eq!(repository.check(), (true, "whole".into()));
    repository.write("docs/speed.md", "1");
    assert_eq!(repository.check(), (true, "whole".into()));
}

#[test]
fn a_new_binary_is_tested_even_if_a_step_of_the_same_run_builds_it() {
    let repository = Repository::new("binary");
    files::write(&repository.binary(), "1").unwrap();
    assert_eq!(repository.check(), (true, ALL.into()));
    let build = format!("echo 2 > '{}'", repository.binary().display());
    repository.write("target/whole.sh", &build);
    repository.write("docs/speed.md", "2");
    assert_eq!(repository.check(), (true, "whole binary".into()));
    assert_eq!(repository.check(), (true, "".into()));
}

#[test]
fn no_step_starts_after_the_time_limit() {
    let repository = Repository::new("limit");
    let within = |again| Options {
        again,
        time_limit: Some(Duration::ZERO),
    };
    assert_eq!(repository.check_with(within(false)), (false, "".into()));
    assert_eq!(repository.check(), (true, ALL.into()));
    assert_eq!(repository.check_with(within(false)), (true, "".into()));
    assert_eq!(repository.check_with(within(true)), (false, "".into()));
}

#[test]
fn a_second_check_in_the_same_checkout_is_refused() {
    let repository = Repository::new("second");
    let _first = Journal::open(&repository.0).unwrap();
    let failure = run(&repository.0, &[], AGAIN).unwrap_err();
    assert!(failure.to_string().contains("another release check"));
}
