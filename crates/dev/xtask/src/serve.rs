//! Builds and serves the dashboard. Uses Trunk if it is available, but compiles Trunk only for
//! options that need it, because that takes about as long as compiling the dashboard.

mod file_server;
mod options;

use std::env;
use std::ffi::OsString;
use std::net::TcpListener;
use std::process::Stdio;

use self::options::Options;
use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::WASM_DEV;
use crate::{dashboard, node, trunk};

/// Output directory, kept separate from the release build in `dist/`.
const DIST: &str = "target/serve";

/// Installs missing tools and serves until interrupted. `args` are options of `trunk serve`.
pub(crate) fn run(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    let options = Options::parse(args)
        .map_err(|error| Failure::Usage(format!("serve: {error}; see `cargo xtask --help`")))?;
    println!(
        "The dashboard will be at http://{}/. The first build takes a few minutes.",
        options.address
    );
    if options.needs_trunk || trunk::find_or_download(checkout) {
        with_trunk(checkout, args)
    } else {
        without_trunk(checkout, &options)
    }
}

fn with_trunk(checkout: &Checkout, args: &[OsString]) -> Result<(), Failure> {
    if args.iter().any(|arg| arg == "--release") {
        // wasm-opt comes from npm.
        node::packages(checkout)?;
        dashboard::compile(checkout, "web")?;
    } else {
        dashboard::compile(checkout, WASM_DEV)?;
        optimize_tools_in_background(checkout)?;
    }
    process::exec(
        trunk::command(checkout)?
            .arg("serve")
            .args(args)
            .env("TRUNK_BUILD_DIST", checkout.path(DIST)),
    )
}

/// Starts another xtask, because Trunk is about to replace this process. With the lowest priority,
/// it delays neither the first page nor a rebuild.
fn optimize_tools_in_background(checkout: &Checkout) -> Result<(), Failure> {
    let started = env::current_exe().and_then(|xtask| {
        let mut command = checkout.with_niceness(19).command(xtask);
        command.args(["setup-wasm", "--optimized"]);
        command.env("CARGO_MANIFEST_DIR", checkout.path("crates/dev/xtask"));
        command.stdin(Stdio::null()).stdout(Stdio::null()).spawn()
    });
    started.map(drop).map_err(|error| Failure::NotStarted {
        command: "cargo xtask setup-wasm --optimized".into(),
        error,
    })
}

fn without_trunk(checkout: &Checkout, Options { address, .. }: &Options) -> Result<(), Failure> {
    let cannot_listen = |error| {
        Failure::Usage(format!(
            "cannot listen on {address}: {error}; choose another --port or --address"
        ))
    };
    // Report a busy port before the long build.
    drop(TcpListener::bind(address).map_err(cannot_listen)?);
    dashboard::assemble(checkout, DIST)?;
    let listener = TcpListener::bind(address).map_err(cannot_listen)?;
    let address = listener.local_addr().map_err(cannot_listen)?;
    println!("Serving the dashboard at http://{address}/. Press Ctrl-C to stop.");
    println!("To have it rebuilt on changes, run `cargo xtask setup-trunk` and start it again.");
    file_server::run(&listener, &checkout.path(DIST));
    Ok(())
}
