//! Tests the dashboard and the saved store in Firefox and WebKitGTK, which it installs on Debian.

use std::env::consts::ARCH;
use std::path::PathBuf;
use std::process::Command;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::profile::Profile;
use crate::tally::Tally;
use crate::{apt, browser, dashboard, node, rust_page, services};

/// The programs that WebKit needs, and the Debian packages that have them.
const PACKAGES: [(&str, &str); 4] = [
    ("WebKitWebDriver", "webkit2gtk-driver"),
    ("dbus-run-session", "dbus-daemon"),
    ("xvfb-run", "xvfb"),
    ("xauth", "xauth"),
];

const FIREFOX: &str = "firefox-esr";

/// The variables that locate Firefox and its driver. Only the release build is tested there.
type Firefox = Vec<(&'static str, PathBuf)>;

/// Tests the dashboard: only the first screen of the test build, but all of the release build.
pub(crate) fn page(checkout: &Checkout) -> Result<Tally, Failure> {
    let firefox = install(checkout)?;
    let profile = checkout.profile();
    dashboard::build(checkout, profile)?;
    let mut playwright = dashboard::playwright(checkout, "browsers")?;
    playwright
        .args((profile == Profile::Test).then_some("--grep=WebKit.*@ci"))
        .env("RINGLAB_DIST", dashboard::directory(profile));
    with_browsers(checkout, &playwright, &firefox)
}

/// Runs the saved store's random test.
pub(crate) fn store(checkout: &Checkout) -> Result<Tally, Failure> {
    let firefox = install(checkout)?;
    rust_page::build_tab(checkout)?;
    let mut tests = node::tests(checkout, "test/other-browsers.mjs")?;
    tests.env("CHROME", browser::chromium(checkout)?);
    with_browsers(checkout, &tests, &firefox)
}

/// Runs `tests` with a display, and tells them where the browsers are.
fn with_browsers(
    checkout: &Checkout,
    tests: &Command,
    firefox: &Firefox,
) -> Result<Tally, Failure> {
    let mut command = checkout.command("xvfb-run");
    command
        .args(["--auto-servernum", "--server-args=-screen 0 1600x1200x24"])
        .arg(tests.get_program())
        .args(tests.get_args())
        .envs(
            tests
                .get_envs()
                .filter_map(|(name, value)| Some((name, value?))),
        )
        .env_remove("FIREFOX")
        .env_remove("GECKODRIVER")
        .envs(firefox.iter().cloned())
        .env("MINIBROWSER", mini_browser().ok_or_else(missing)?);
    process::count(&mut command)
}

fn install(checkout: &Checkout) -> Result<Firefox, Failure> {
    apt::install_missing(checkout, &PACKAGES, missing)?;
    if checkout.profile() == Profile::Test {
        return Ok(Vec::new());
    }
    apt::install_missing(checkout, &[(FIREFOX, FIREFOX)], missing)?;
    Ok(vec![
        ("FIREFOX", checkout.find(FIREFOX).ok_or_else(missing)?),
        ("GECKODRIVER", geckodriver(checkout)?),
    ])
}

/// Returns Firefox's driver. Debian 12 has no package of it.
fn geckodriver(checkout: &Checkout) -> Result<PathBuf, Failure> {
    let installed = checkout.tools().join("geckodriver/bin/geckodriver");
    let program = checkout.find("geckodriver").unwrap_or(installed);
    if !program.is_file() {
        checkout.find("micromamba").ok_or_else(missing)?;
        services::install_from_conda(checkout, "geckodriver", "geckodriver")?;
    }
    Ok(program)
}

/// Returns WebKitGTK's browser, which is in the folder of the library's version.
fn mini_browser() -> Option<PathBuf> {
    ["webkit2gtk-4.1", "webkit2gtk-4.0", "webkitgtk-6.0"]
        .map(|library| PathBuf::from(format!("/usr/lib/{ARCH}-linux-gnu/{library}/MiniBrowser")))
        .into_iter()
        .find(|path| path.is_file())
}

fn missing() -> Failure {
    Failure::Missing(
        "this step needs Debian's webkit2gtk-driver, dbus-daemon, xvfb and xauth. The release check \
         also needs firefox-esr, and geckodriver or micromamba on PATH; install them"
            .into(),
    )
}
