//! Finds or installs Trunk, which builds the dashboard and rebuilds it on changes.

use std::env;
use std::process::Command;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{output, services, tools};

/// The version to install if no compatible one is found.
const VERSION: &str = "0.21.14";
/// The major and minor version whose configuration format `Trunk.toml` and `index.html` use.
const OLDEST_COMPATIBLE: (u32, u32) = (0, 21);
/// Trunk's lock file selects libdeflate 1.23, whose AVX-512 code GCC 16 rejects. These flags leave
/// that code out. See <https://github.com/trunk-rs/trunk/issues/1080>.
const LIBDEFLATE_FLAGS: &str = " -DLIBDEFLATE_ASSEMBLER_DOES_NOT_SUPPORT_AVX512VNNI \
                                 -DLIBDEFLATE_ASSEMBLER_DOES_NOT_SUPPORT_VPCLMULQDQ";

/// Creates a `trunk` command, installing Trunk first if necessary.
pub(crate) fn command(checkout: &Checkout) -> Result<Command, Failure> {
    install(checkout)?;
    Ok(bare_command(checkout))
}

/// Installs Trunk, unless a compatible version is installed. Compiles it as a last resort.
pub(crate) fn install(checkout: &Checkout) -> Result<(), Failure> {
    if find_or_download(checkout) {
        return Ok(());
    }
    let mut c_flags = env::var_os("CFLAGS").unwrap_or_default();
    c_flags.push(LIBDEFLATE_FLAGS);
    let package = format!("trunk@{VERSION}");
    // The default features add self-update and TLS, which are unused: Trunk downloads nothing here.
    let args = ["--locked", "--no-default-features", &package];
    tools::installing(&format!("trunk {VERSION}"), "4 minutes", || {
        tools::install_with(checkout, checkout.cargo().env("CFLAGS", c_flags), &args)
    })
}

/// Returns `true` if a compatible Trunk is installed, or if micromamba could download one.
pub(crate) fn find_or_download(checkout: &Checkout) -> bool {
    if !is_installed(checkout) && checkout.find("micromamba").is_some() {
        let package = format!("trunk=={VERSION}");
        services::install_from_conda(checkout, &package, "trunk").unwrap_or_else(output::print);
    }
    is_installed(checkout)
}

fn is_installed(checkout: &Checkout) -> bool {
    process::stdout(bare_command(checkout).arg("--version"))
        .is_some_and(|line| is_compatible(&line))
}

fn bare_command(checkout: &Checkout) -> Command {
    let mut trunk = checkout.command("trunk");
    // Trunk parses NO_COLOR as a boolean and rejects the conventional `1`.
    trunk.env_remove("NO_COLOR");
    trunk
}

/// Checks the line that `trunk --version` prints.
fn is_compatible(line: &str) -> bool {
    let version = line.strip_prefix("trunk ").unwrap_or_default();
    let mut numbers = version.split('.').map_while(|number| number.parse().ok());
    numbers.next().zip(numbers.next()) >= Some(OLDEST_COMPATIBLE)
}

#[cfg(test)]
mod tests {
    use super::is_compatible;

    #[test]
    fn accepts_newer_versions_but_not_older_ones_or_other_programs() {
        for line in ["trunk 0.21.0", "trunk 0.22.0-beta.1", "trunk 1.0.0"] {
            assert!(is_compatible(line), "{line}");
        }
        for line in ["trunk 0.20.3", "trunk 0.9.2", "1.22.2", ""] {
            assert!(!is_compatible(line), "{line}");
        }
    }
}
