//! Development tasks. `cargo xtask --help` lists them.

mod arguments;
mod apt;
mod bench;
mod binary;
mod browser;
mod checkout;
mod checks;
mod cpu_time;
mod dashboard;
mod dist;
mod files;
mod fuzz;
mod git;
mod native;
mod node;
mod notices;
mod other_browsers;
mod output;
mod pgo;
mod platforms;
mod process;
mod profile;
mod rehearsals;
mod release;
mod release_check;
mod remap;
mod runner;
mod rust_page;
mod serve;
mod services;
mod sim;
mod stamp;
mod steps;
mod tally;
mod tidy;
mod tier;
mod tools;
mod trunk;
// Tested here, because testing it in its own workspace would compile wasm-bindgen again.
#[cfg(test)]
#[path = "../tools/src/cache.rs"]
mod wasm_bindgen_cache;

use std::process::ExitCode;

use arguments::Task;
use binary::Optimization;
use checkout::Checkout;
use node::Channel;
use profile::Profile;
use tier::Tier;

/// The version of the workspace, and so of the release.
const VERSION: &str = env!("CARGO_PKG_VERSION");

fn main() -> ExitCode {
    let checkout = Checkout::locate();
    let outcome = match arguments::parse(lexopt::Parser::from_env()) {
        Ok(Task::Help) => {
            print!("{}", arguments::help());
            Ok(true)
        }
        Ok(Task::Serve { trunk }) => serve::run(&checkout, &trunk).map(|()| true),
        Ok(Task::Check { selection, tier }) => {
            let checkout = checkout.with_tier(tier).with_profile(selection.profile);
            runner::run(&checkout, &selection.steps)
        }
        Ok(Task::ReleaseCheck { steps, options }) => {
            let checkout = checkout
                .with_tier(Tier::Release)
                .with_profile(Profile::Release);
            release_check::run(&checkout, &steps, options)
        }
        Ok(Task::Quick { packages }) => native::quick(&checkout, &packages).map(runner::conclude),
        Ok(Task::Bench { rest }) => bench::run(&checkout, &rest).map(|()| true),
        Ok(Task::Sim { rest }) => sim::run(&checkout, &rest),
        Ok(Task::Fuzz { rest }) => fuzz::run(&checkout, &rest),
        Ok(Task::Dist) => dist::build(&checkout, Optimization::Release).map(|_| true),
        Ok(Task::Release { channel }) => {
            release::run(&checkout, Profile::Release, channel).map(runner::conclude)
        }
        Ok(Task::Pack { profile }) => {
            let destination = checkout.path("target/npm");
            node::pack(&checkout, profile, Channel::Download, &destination, None).map(|()| true)
        }
        Ok(Task::SetupWasm { is_optimized }) => {
            let install = if is_optimized {
                tools::optimize_wasm_bindgen
            } else {
                tools::wasm_bindgen
            };
            tools::wasm_target(&checkout)
                .and_then(|()| install(&checkout))
                .map(|()| true)
        }
        Ok(Task::SetupTrunk) => trunk::install(&checkout).map(|()| true),
        Ok(Task::Setup) => checks::setup(&checkout).map(|()| true),
        Err(failure) => Err(failure),
    };
    match outcome {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(failure) => {
            eprintln!("xtask: {failure}");
            ExitCode::FAILURE
        }
    }
}
