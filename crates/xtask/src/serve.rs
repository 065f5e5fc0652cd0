//! Serves the dashboard with Trunk, rebuilding it on changes.

use std::ffi::OsString;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{node, tools};

/// Output directory, kept separate from the release build in `dist/`.
const DIST: &str = "target/serve";
/// The default address and port, as in `Trunk.toml`.
const ADDRESS: &str = "127.0.0.1";
const PORT: &str = "8080";

/// Installs missing tools and serves until interrupted. Only a release build needs Node, for
/// wasm-opt.
pub(crate) fn run(checkout: &Checkout, trunk: &[OsString]) -> Result<(), Failure> {
    tools::wasm_target(checkout)?;
    tools::trunk(checkout)?;
    tools::wasm_bindgen(checkout)?;
    if trunk.iter().any(|arg| arg == "--release") {
        node::packages(checkout)?;
    }
    println!(
        "The dashboard will be at {} once Trunk has built it.",
        address(trunk)
    );
    println!("The first build takes a few minutes. Press Ctrl-C to stop.");
    // Trunk parses NO_COLOR as a boolean and rejects the conventional `1`.
    process::exec(
        checkout
            .command("trunk")
            .arg("serve")
            .args(trunk)
            .env("TRUNK_BUILD_DIST", checkout.path(DIST))
            .env_remove("NO_COLOR"),
    )
}

fn address(trunk: &[OsString]) -> String {
    let args: Vec<_> = trunk.iter().map(|arg| arg.to_string_lossy()).collect();
    let option = |long: &str, short: &str| {
        args.iter().enumerate().find_map(|(index, arg)| {
            let rest = arg.strip_prefix(long).or_else(|| arg.strip_prefix(short))?;
            match rest.trim_start_matches('=') {
                "" => args.get(index + 1).map(|value| value.as_ref()),
                value => Some(value),
            }
        })
    };
    let host = option("--address", "-a").unwrap_or(ADDRESS);
    let port = option("--port", "-p").unwrap_or(PORT);
    format!("http://{host}:{port}/")
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn address_follows_trunk_options() {
        for (args, expected) in [
            (vec![], "http://127.0.0.1:8080/"),
            (
                vec!["--release", "--port", "9000"],
                "http://127.0.0.1:9000/",
            ),
            (vec!["--port=9000"], "http://127.0.0.1:9000/"),
            (vec!["-p9000"], "http://127.0.0.1:9000/"),
            (vec!["-p=9000"], "http://127.0.0.1:9000/"),
            (vec!["-a", "0.0.0.0", "-p", "80"], "http://0.0.0.0:80/"),
            (vec!["--port"], "http://127.0.0.1:8080/"),
        ] {
            let trunk: Vec<_> = args.iter().map(Into::into).collect();
            assert_eq!(address(&trunk), expected, "{args:?}");
        }
    }
}
