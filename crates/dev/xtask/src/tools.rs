//! Installs development tools through cargo and rustup.
//!
//! Tools go into `target/tools` at the versions pinned here. An existing installation of the same
//! version is reused, so later runs need no network.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;
use std::time::Instant;

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{files, output};

/// Must match the crate version in `Cargo.toml`, or the generated glue will not fit the module.
pub(crate) const WASM_BINDGEN: &str = "0.2.132";
pub(crate) const MANIFEST: &str = "crates/dev/xtask/tools/Cargo.toml";
const CARGO_ABOUT: &str = "0.9.3";
const CARGO_FUZZ: &str = "0.13.2";
pub(crate) const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// Installs the wasm32 standard library.
pub(crate) fn wasm_target(checkout: &Checkout) -> Result<(), Failure> {
    target(checkout, WASM_TARGET)
}

/// Installs the standard library of the target `triple`.
pub(crate) fn target(checkout: &Checkout, triple: &str) -> Result<(), Failure> {
    let library = format!("lib/rustlib/{triple}/lib");
    toolchain_part(checkout, &library, &["target", "add", triple]).map(drop)
}

/// Installs `llvm-profdata`, which merges PGO profiles, and returns its path.
pub(crate) fn profdata(checkout: &Checkout) -> Result<PathBuf, Failure> {
    let program = format!(
        "lib/rustlib/{}/bin/llvm-profdata{}",
        host(checkout)?,
        std::env::consts::EXE_SUFFIX
    );
    let args = ["component", "add", "llvm-tools"];
    toolchain_part(checkout, &program, &args)
}

/// Returns the host's target triple.
pub(crate) fn host(checkout: &Checkout) -> Result<String, Failure> {
    static HOST: OnceLock<String> = OnceLock::new();
    if let Some(host) = HOST.get() {
        return Ok(host.clone());
    }
    let host = rustc_print(checkout, "host-tuple")?;
    Ok(HOST.get_or_init(|| host).clone())
}

/// Returns the folder of the Rust toolchain.
pub(crate) fn sysroot(checkout: &Checkout) -> Result<PathBuf, Failure> {
    rustc_print(checkout, "sysroot").map(PathBuf::from)
}

/// Returns the path of `part` in the sysroot, running `rustup` with `args` if it is missing.
fn toolchain_part(checkout: &Checkout, part: &str, args: &[&str; 3]) -> Result<PathBuf, Failure> {
    let path = sysroot(checkout)?.join(part);
    if fs::exists(&path).unwrap_or(false) {
        return Ok(path);
    }
    let [kind, _, name] = args;
    if checkout.find("rustup").is_none() {
        return Err(Failure::Missing(format!(
            "the {kind} {name} is missing and so is rustup: install Rust from rustup.rs"
        )));
    }
    installing(&format!("the {kind} {name}"), "10 seconds", || {
        process::run(checkout.command("rustup").args(args))
    })?;
    Ok(path)
}

fn rustc_print(checkout: &Checkout, name: &str) -> Result<String, Failure> {
    process::stdout(checkout.command("rustc").args(["--print", name]))
        .ok_or_else(|| Failure::Missing("rustc is missing: install Rust from rustup.rs".into()))
}

/// Installs wasm-bindgen.
pub(crate) fn wasm_bindgen(checkout: &Checkout) -> Result<(), Failure> {
    if has_version(checkout, "wasm-bindgen", WASM_BINDGEN) {
        return Ok(());
    }
    build(checkout, "wasm-bindgen")
}

/// Installs an optimized build of wasm-bindgen. It is several times as fast as the usual one, but
/// takes too long to compile for a first run to wait for it.
pub(crate) fn optimize_wasm_bindgen(checkout: &Checkout) -> Result<(), Failure> {
    process::run(
        checkout
            .cargo()
            .args(["build", "--locked", "--release", "--quiet"])
            .args(["--manifest-path", MANIFEST, "--target-dir=target/tools"]),
    )?;
    let name = format!("wasm-bindgen{}", std::env::consts::EXE_SUFFIX);
    let [built, pending, bin] =
        ["release", "pending", "bin"].map(|name| checkout.tools().join(name));
    files::copy_into(&built.join(&name), &pending)?;
    // Trunk may start the program at any moment, so it is replaced in one step.
    fs::create_dir_all(&bin)
        .and_then(|()| fs::rename(pending.join(&name), bin.join(&name)))
        .map_err(files::failed(&bin))
}

/// Installs wasm-bindgen's test runner where `.cargo/config.toml` expects it.
pub(crate) fn test_runner(checkout: &Checkout) -> Result<(), Failure> {
    let name = "wasm-bindgen-test-runner";
    let path = checkout.tools().join("bin").join(name);
    if has_version(checkout, &path.to_string_lossy(), WASM_BINDGEN) {
        return Ok(());
    }
    build(checkout, name)
}

/// Installs a program of `crates/dev/xtask/tools`. Selecting both packages lets them share their build.
fn build(checkout: &Checkout, name: &str) -> Result<(), Failure> {
    installing(&format!("{name} {WASM_BINDGEN}"), "1 minute", || {
        process::run(
            checkout
                .cargo()
                .args(["build", "--locked", "--workspace", "--bin", name])
                .args(["--manifest-path", MANIFEST, "--target-dir=target/tools"]),
        )?;
        let built = format!("debug/{name}{}", std::env::consts::EXE_SUFFIX);
        files::copy_into(&checkout.tools().join(built), &checkout.tools().join("bin"))
    })
}

/// Installs cargo-about, which collects third-party licences.
pub(crate) fn cargo_about(checkout: &Checkout) -> Result<(), Failure> {
    if has_version(checkout, "cargo-about", CARGO_ABOUT) {
        return Ok(());
    }
    let package = format!("cargo-about@{CARGO_ABOUT}");
    // This crate compares each file with every known licence, which is very slow unoptimized.
    let optimized = "--config=profile.dev.package.spdx.opt-level=2";
    installing(&format!("cargo-about {CARGO_ABOUT}"), "2 minutes", || {
        install(
            checkout,
            &["--locked", "--features=cli", optimized, &package],
        )
    })
}

/// Installs cargo-fuzz.
pub(crate) fn cargo_fuzz(checkout: &Checkout) -> Result<(), Failure> {
    if has_version(checkout, "cargo-fuzz", CARGO_FUZZ) {
        return Ok(());
    }
    let package = format!("cargo-fuzz@{CARGO_FUZZ}");
    installing(&format!("cargo-fuzz {CARGO_FUZZ}"), "1 minute", || {
        install(checkout, &["--locked", &package])
    })
}

/// Runs `install`, printing the expected and the actual duration.
pub(crate) fn installing(
    name: &str,
    estimate: &str,
    install: impl FnOnce() -> Result<(), Failure>,
) -> Result<(), Failure> {
    output::print(format_args!(
        "Installing {name}: about {estimate} on two cores, once."
    ));
    let start = Instant::now();
    install()?;
    let seconds = start.elapsed().as_secs_f64();
    output::print(format_args!("Installed {name} in {seconds:.0} s."));
    Ok(())
}

fn has_version(checkout: &Checkout, program: &str, version: &str) -> bool {
    process::stdout(checkout.command(program).arg("--version"))
        .is_some_and(|stdout| stdout.split(' ').nth(1) == Some(version))
}

fn install(checkout: &Checkout, args: &[&str]) -> Result<(), Failure> {
    install_with(checkout, &mut checkout.cargo(), args)
}

/// Runs `cargo install` through the given `cargo` command, replacing any broken installation.
///
/// Debug builds take a third of the time. The build directory is kept until the install succeeds,
/// so an interrupted one can resume.
pub(crate) fn install_with(
    checkout: &Checkout,
    cargo: &mut Command,
    args: &[&str],
) -> Result<(), Failure> {
    let build = checkout.tools().join("build");
    process::run(
        cargo
            .args(["install", "--debug", "--force", "--root"])
            .arg(checkout.tools())
            .args(args)
            // Some tools optimize their dependencies even in debug builds.
            .args(["--config", r#"profile.dev.package."*".opt-level=0"#])
            .env("CARGO_PROFILE_DEV_DEBUG", "0")
            .env("CARGO_PROFILE_DEV_DEBUG_ASSERTIONS", "false")
            .env("CARGO_PROFILE_DEV_OVERFLOW_CHECKS", "false")
            .env("CARGO_PROFILE_DEV_PANIC", "abort")
            .env("CARGO_TARGET_DIR", &build),
    )?;
    fs::remove_dir_all(&build).map_err(|error| Failure::File { path: build, error })
}
