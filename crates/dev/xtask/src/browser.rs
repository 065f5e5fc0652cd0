//! Finds Chromium and its driver, installing them on Debian and Ubuntu if necessary.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};

use crate::checkout::Checkout;
use crate::process::Failure;
use crate::{apt, files};

/// Paths to chromedriver and the WebDriver settings, for wasm-bindgen's test runner.
pub(crate) struct Driver {
    pub(crate) program: PathBuf,
    pub(crate) settings: PathBuf,
}

/// Executable names to look up on `PATH`, followed by common install locations.
const CHROMIUM: [&str; 8] = [
    "chromium",
    "google-chrome",
    "google-chrome-stable",
    "chromium-browser",
    "/Applications/Google Chrome.app/Contents/MacOS/Google Chrome",
    "/Applications/Chromium.app/Contents/MacOS/Chromium",
    "C:/Program Files/Google/Chrome/Application/chrome.exe",
    "C:/Program Files (x86)/Google/Chrome/Application/chrome.exe",
];
/// Chromium without its user interface. The program and its Debian package have this name.
const HEADLESS_SHELL: &str = "chromium-headless-shell";
const DRIVER: [&str; 3] = [
    "chromedriver",
    "/usr/lib/chromium/chromedriver",
    "/usr/lib/chromium-browser/chromedriver",
];

/// Flags that disable background network requests, which fail on an offline machine.
const OFFLINE_FLAGS: [&str; 6] = [
    "disable-gpu",
    "disable-quic",
    "no-first-run",
    "disable-background-networking",
    "disable-component-update",
    "disable-sync",
];

/// Returns the test browser. Tries `CHROME`, then the usual locations, then the system's packages.
pub(crate) fn chromium(checkout: &Checkout) -> Result<PathBuf, Failure> {
    let missing = || {
        let message = "Chromium or Chrome was not found: install it, or set CHROME to its path";
        Failure::Missing(message.into())
    };
    let find = || find(checkout, "CHROME", &CHROMIUM);
    if find().is_none() {
        let [browser, _] = packages().ok_or_else(missing)?;
        apt::install(checkout, &[browser], missing)?;
        if apt::has_package(checkout, HEADLESS_SHELL) {
            apt::install(checkout, &[HEADLESS_SHELL], missing)?;
        }
    }
    find().ok_or_else(missing)
}

/// Returns Chromium's headless shell, which opens pages with less CPU time than the full browser.
/// Returns `None` if it is not installed, or if the environment variable `CHROME` is set.
pub(crate) fn headless_shell(checkout: &Checkout) -> Option<PathBuf> {
    checkout
        .find(HEADLESS_SHELL)
        .filter(|_| env::var_os("CHROME").is_none())
}

/// Returns the browser's driver. Tries `CHROMEDRIVER`, and then the same places as [`chromium`].
pub(crate) fn driver(checkout: &Checkout) -> Result<Driver, Failure> {
    let missing = || {
        let message = "chromedriver was not found: install it, or set CHROMEDRIVER to its path";
        Failure::Missing(message.into())
    };
    let find = || find(checkout, "CHROMEDRIVER", &DRIVER);
    if find().is_none() {
        // The driver works only with the browser of the same version.
        apt::install(checkout, &packages().ok_or_else(missing)?, missing)?;
    }
    let program = find().ok_or_else(missing)?;
    let settings = checkout.path("target/webdriver.json");
    write_settings(&settings, &chromium(checkout)?)?;
    Ok(Driver { program, settings })
}

fn find(checkout: &Checkout, variable: &str, candidates: &[&str]) -> Option<PathBuf> {
    let configured = env::var_os(variable)
        .map(PathBuf::from)
        .filter(|path| path.is_file());
    configured.or_else(|| {
        candidates
            .iter()
            .find_map(|candidate| match Path::new(candidate) {
                path if candidate.contains('/') => path.is_file().then(|| path.to_path_buf()),
                _ => checkout.find(candidate),
            })
    })
}

fn packages() -> Option<[&'static str; 2]> {
    packages_for(&fs::read_to_string("/etc/os-release").ok()?)
}

/// Returns the browser and driver packages for the given contents of `/etc/os-release`.
fn packages_for(release: &str) -> Option<[&'static str; 2]> {
    let field = |name: &str| {
        release
            .lines()
            .find_map(|line| line.strip_prefix(name)?.strip_prefix('='))
            .unwrap_or_default()
            .trim_matches('"')
            .to_owned()
    };
    let system = format!("{} {}", field("ID"), field("ID_LIKE"));
    let is = |name: &str| system.split(' ').any(|word| word == name);
    if is("ubuntu") {
        Some(["chromium-browser", "chromium-chromedriver"])
    } else {
        is("debian").then_some(["chromium", "chromium-driver"])
    }
}

/// Writes the WebDriver settings. The test runner adds the headless flag itself.
fn write_settings(path: &Path, chromium: &Path) -> Result<(), Failure> {
    let flags: Vec<String> = OFFLINE_FLAGS
        .iter()
        .map(|flag| format!("{flag:?}"))
        .collect();
    let text = format!(
        "{{ \"goog:chromeOptions\": {{ \"binary\": {:?}, \"args\": [{}] }} }}\n",
        chromium.display().to_string(),
        flags.join(", ")
    );
    files::write(path, &text)
}

#[cfg(test)]
mod tests {
    use super::packages_for;

    #[test]
    fn selects_packages_by_distribution() {
        let debian = "PRETTY_NAME=\"Debian GNU/Linux 12\"\nID=debian\n";
        let ubuntu = "ID=ubuntu\nID_LIKE=debian\n";
        let mint = "ID=linuxmint\nID_LIKE=\"ubuntu debian\"\n";
        let fedora = "ID=fedora\n";
        assert_eq!(packages_for(debian), Some(["chromium", "chromium-driver"]));
        assert_eq!(
            packages_for(ubuntu),
            Some(["chromium-browser", "chromium-chromedriver"])
        );
        assert_eq!(
            packages_for(mint),
            Some(["chromium-browser", "chromium-chromedriver"])
        );
        assert_eq!(packages_for(fedora), None);
        assert_eq!(packages_for(""), None);
    }
}
