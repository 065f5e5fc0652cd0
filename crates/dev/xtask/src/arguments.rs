//! Command-line parsing and the help text.

use std::ffi::OsString;
use std::fmt::Write as _;
use std::time::Duration;

use lexopt::{Arg, Parser, ValueExt as _};

use crate::node::Channel;
use crate::process::Failure;
use crate::profile::Profile;
use crate::release_check;
use crate::steps::{GROUPS, STEPS, Selection, Step};
use crate::tier::Tier;

/// The task selected on the command line.
#[derive(Debug)]
pub(crate) enum Task {
    /// Print the help text.
    Help,
    /// Serve the dashboard, with these options of `trunk serve`.
    Serve { trunk: Vec<OsString> },
    /// Run test steps, without the tests of later tiers, and total their results.
    Check { selection: Selection, tier: Tier },
    /// Run the steps that have not yet passed with their present inputs, on the published files.
    ReleaseCheck {
        steps: Vec<&'static Step>,
        options: release_check::Options,
    },
    /// Run the quick native tests of these packages or else of all.
    Quick { packages: Vec<String> },
    /// Run benchmarks.
    Bench { rest: Vec<OsString> },
    /// Run the simulator.
    Sim { rest: Vec<OsString> },
    /// Run fuzz targets.
    Fuzz { rest: Vec<OsString> },
    /// Build and try everything that a release publishes.
    Release { channel: Channel },
    /// Build the release archive.
    Dist,
    /// Install the tools that the test steps need.
    Setup,
    /// Install the tools that compile the npm package.
    SetupWasm { is_optimized: bool },
    /// Install Trunk.
    SetupTrunk,
    /// Build the npm package's tarball.
    Pack { profile: Profile },
}

/// Parses the command line, rejecting unknown tasks, steps and options.
pub(crate) fn parse(mut parser: Parser) -> Result<Task, Failure> {
    let Some(first) = parser.next().map_err(usage)? else {
        return Ok(Task::Help);
    };
    let Arg::Value(name) = first else {
        return match first {
            Arg::Short('h') | Arg::Long("help") => Ok(Task::Help),
            other => Err(usage(other.unexpected())),
        };
    };
    match name.to_string_lossy().as_ref() {
        "help" => Ok(Task::Help),
        "serve" => Ok(Task::Serve {
            trunk: rest(&mut parser)?,
        }),
        "bench" => Ok(Task::Bench {
            rest: rest(&mut parser)?,
        }),
        "sim" => Ok(Task::Sim {
            rest: rest(&mut parser)?,
        }),
        "fuzz" => Ok(Task::Fuzz {
            rest: rest(&mut parser)?,
        }),
        "release" => with_flag(parser, "for-registry", |is_for_registry| Task::Release {
            channel: if is_for_registry {
                Channel::Registry
            } else {
                Channel::Download
            },
        }),
        "dist" => without_options(parser, Task::Dist),
        "setup" => without_options(parser, Task::Setup),
        "setup-wasm" => with_flag(parser, "optimized", |is_optimized| Task::SetupWasm {
            is_optimized,
        }),
        "setup-trunk" => without_options(parser, Task::SetupTrunk),
        "pack" => with_flag(parser, "dev", |is_dev| Task::Pack {
            profile: if is_dev {
                Profile::Test
            } else {
                Profile::Release
            },
        }),
        "release-check" => parse_release_check(parser),
        "test" => parse_test(parser, Selection::EMPTY),
        other => {
            let mut selection = Selection::EMPTY;
            selection.add(other)?;
            parse_test(parser, selection)
        }
    }
}

/// Returns the text of `cargo xtask --help`.
pub(crate) fn help() -> String {
    let mut text = String::from(
        "Ringlab development tasks.

Usage: cargo xtask TASK

  serve [TRUNK OPTIONS]   Build and serve the dashboard. Options other than --port and --address
                          need Trunk, and install it
  test                    Run the default steps, and print `N passed, N failed`
  test --ci [STEP...]     Run the ci steps, or those named, without their nightly tests
  test --all              Run the default, ci and nightly steps; --extended omits the default ones
  test --quick [-p NAME]  Run the quick native tests, of all packages or of these
  release-check [STEP...] Build the release in target/dist/, and run all steps, or those named, on it.
                          Skips each step that has passed with the same inputs
      --again               Run those steps too
      --minutes M           Start no step after M minutes, and list what remains
  [test] STEP...          Run only the named steps, with all their tests
  bench [NAME] [OPTIONS]  Run benchmarks and write JSON to target/bench/. NAME is one of
                          ring, comparison, plan, npm, database, page, rust-page
  bench npm --baseline DIR
                          Also compare the store with the package whose dist/ is DIR
  bench page --baseline DIR
                          Also compare startup with the dashboard built in DIR
  bench server [OPTIONS]  Compare the server with etcd and Valkey; --help lists the options
  sim --seeds A..B        Simulate random faults for each seed and check the invariants
      --minutes M           Stop after M minutes
      --until-failure       Stop at the first violation
      --trained             Use a profile-guided build, for long campaigns
      --api                 Run trials of increments, touches and watches; also with --seed
  sim --seed S            Replay one seed and print its trace
      --keep 3,7-9          Run only these steps of its script
      --export FILE         Write its operation history
      --conditional         Add conditional writes and expiry, which every fourth seed has
  sim --check FILE        Check an exported history
  fuzz [TARGET...]        Fuzz the parsers; --minutes M sets the time per target
  release                 Build the archive, npm tarballs and crates in target/dist/, and try each
      --for-registry        Also build the npm tarballs to publish, in target/dist/registry/
  dist                    Build only the archive, without profile-guided optimization
  pack                    Build only the npm library's tarball, in target/npm/; needs no browser
      --dev                 Reuse the unoptimized build of `serve`; much quicker, but not for publishing
  setup                   Install the tools that the steps need
  setup-wasm              Install only the wasm32 target and wasm-bindgen
      --optimized           Compile a faster wasm-bindgen, as `serve` does in the background
  setup-trunk             Install only Trunk, with which `serve` rebuilds on changes

Steps:
",
    );
    for step in STEPS {
        writeln!(
            text,
            "  {:<14} {:<7} {}",
            step.name,
            step.tier.name(),
            step.about
        )
        .expect("writing to a String cannot fail");
    }
    text += "\nNames for several steps:\n";
    for group in GROUPS {
        let build = match group.profile {
            Profile::Test => "",
            Profile::Release => ", on the release build",
        };
        text += &format!("  {:<14} {}{build}\n", group.name, group.steps.join(" "));
    }
    text
}

fn parse_test(mut parser: Parser, mut selection: Selection) -> Result<Task, Failure> {
    let (mut modes, mut packages) = (Vec::new(), Vec::new());
    while let Some(argument) = parser.next().map_err(usage)? {
        match argument {
            Arg::Long(mode @ ("quick" | "ci" | "all" | "extended")) => modes.push(mode.to_owned()),
            Arg::Short('p') | Arg::Long("package") => {
                packages.push(parser.value().and_then(OsString::string).map_err(usage)?);
            }
            Arg::Short('h') | Arg::Long("help") => return Ok(Task::Help),
            Arg::Value(name) => selection.add(&name.to_string_lossy())?,
            other => return Err(usage(other.unexpected())),
        }
    }
    let mode = modes.first().map(String::as_str);
    if modes.len() > 1 || !(selection.steps.is_empty() || matches!(mode, None | Some("ci"))) {
        let message =
            "choose one of --quick, --ci, --all and --extended; only --ci takes step names";
        return Err(Failure::Usage(message.into()));
    }
    let (tiers, tier): (&[Tier], _) = match mode {
        Some("quick") => return Ok(Task::Quick { packages }),
        _ if !packages.is_empty() => return Err(Failure::Usage("--package needs --quick".into())),
        Some("ci") => (&[Tier::Ci], Tier::Ci),
        Some("all") => (&[Tier::Default, Tier::Ci, Tier::Nightly], Tier::Nightly),
        Some(_) => (&[Tier::Ci, Tier::Nightly], Tier::Nightly),
        None if selection.steps.is_empty() => (&[Tier::Default], Tier::Default),
        None => (&[], Tier::Nightly),
    };
    if selection.steps.is_empty() {
        selection = Selection::of_tiers(tiers);
    }
    Ok(Task::Check { selection, tier })
}

fn parse_release_check(mut parser: Parser) -> Result<Task, Failure> {
    let mut selection = Selection::EMPTY;
    let mut options = release_check::Options::default();
    while let Some(argument) = parser.next().map_err(usage)? {
        match argument {
            Arg::Long("again") => options.again = true,
            Arg::Long("minutes") => {
                let limit = parser.value().and_then(|value| value.parse_with(minutes));
                options.time_limit = Some(limit.map_err(usage)?);
            }
            Arg::Short('h') | Arg::Long("help") => return Ok(Task::Help),
            Arg::Value(name) => selection.add(&name.to_string_lossy())?,
            other => return Err(usage(other.unexpected())),
        }
    }
    if selection.steps.is_empty() {
        selection = Selection::of_tiers(&[Tier::Default, Tier::Ci, Tier::Nightly, Tier::Release]);
    }
    let steps = selection.steps;
    Ok(Task::ReleaseCheck { steps, options })
}

fn minutes(text: &str) -> Result<Duration, &'static str> {
    let minutes = text.parse::<f64>().ok();
    minutes
        .and_then(|minutes| Duration::try_from_secs_f64(minutes * 60.0).ok())
        .ok_or("--minutes takes a number that is not negative")
}

/// Parses the options of a task that takes only `--flag`.
fn with_flag(mut parser: Parser, flag: &str, task: fn(bool) -> Task) -> Result<Task, Failure> {
    let mut is_given = false;
    while let Some(argument) = parser.next().map_err(usage)? {
        match argument {
            Arg::Long(name) if name == flag => is_given = true,
            Arg::Short('h') | Arg::Long("help") => return Ok(Task::Help),
            other => return Err(usage(other.unexpected())),
        }
    }
    Ok(task(is_given))
}

fn without_options(mut parser: Parser, task: Task) -> Result<Task, Failure> {
    match parser.next().map_err(usage)? {
        None => Ok(task),
        Some(Arg::Short('h') | Arg::Long("help")) => Ok(Task::Help),
        Some(other) => Err(usage(other.unexpected())),
    }
}

fn rest(parser: &mut Parser) -> Result<Vec<OsString>, Failure> {
    Ok(parser.raw_args().map_err(usage)?.collect())
}

fn usage(error: lexopt::Error) -> Failure {
    Failure::Usage(format!("{error}; see `cargo xtask --help`"))
}

#[cfg(test)]
mod tests;
