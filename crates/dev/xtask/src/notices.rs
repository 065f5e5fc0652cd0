//! Collects the licences of the third-party code and data in the binary and in the npm package.

use std::fs;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use crate::checkout::Checkout;
use crate::process::{self, Failure};
use crate::{binary, files, tools};

pub(crate) const FILE_NAME: &str = "THIRD-PARTY-NOTICES.txt";
const SETTINGS: &str = "packaging/notices/about.toml";
const TEMPLATE: &str = "packaging/notices/crates.hbs";
const CERTIFICATES: &str = "image/ca-certificates.crt is Mozilla's list, from NSS. Copyright Mozilla Contributors.\n\
                            Used under the Mozilla Public License 2.0: https://mozilla.org/MPL/2.0/";

/// Returns the notices of the binary for `target`, including those of its dashboard.
pub(crate) fn for_binary(checkout: &Checkout, target: &str) -> Result<String, Failure> {
    let command = crates(checkout, "crates/ringlab-cli", target)?;
    let dashboard = crates(checkout, "web", tools::WASM_TARGET)?;
    let font = files::read(&checkout.path("web/fonts/LICENSE.txt"))?;
    let mut sections = vec![
        section("Rust crates in the command", &command),
        section("Rust crates in the dashboard", &dashboard),
        section("The dashboard's font, Inter", &font),
        section("The image's root certificates", CERTIFICATES),
        shared(checkout)?,
    ];
    if binary::contains_glibc(target) {
        sections.push(section("The GNU C Library", &glibc(checkout)?));
    }
    Ok(sections.concat())
}

/// Returns the notices of the npm package's WebAssembly modules.
pub(crate) fn for_modules(checkout: &Checkout) -> Result<String, Failure> {
    let modules = crates(checkout, "crates/ringlab-wasm", tools::WASM_TARGET)?;
    let fflate = files::read(&checkout.path("node_modules/fflate/LICENSE"))?;
    Ok(section("Rust crates in the WebAssembly modules", &modules)
        + &section("fflate, which unpacks the embedded modules", &fflate)
        + &shared(checkout)?)
}

/// Lists the dependencies of the crate in `folder` with their licence texts. That takes up to a
/// minute, so the result is reused while the dependencies and the settings stay the same.
fn crates(checkout: &Checkout, folder: &str, target: &str) -> Result<String, Failure> {
    let manifest = format!("--manifest-path={folder}/Cargo.toml");
    let selection = [&manifest, "--locked", "--all-features", "--target", target];
    let mut inputs = process::capture(checkout.cargo().arg("tree").args(selection))?;
    for path in [SETTINGS, TEMPLATE] {
        inputs += &files::read(&checkout.path(path))?;
    }
    let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one(inputs);
    let cached = checkout.path(&format!("target/notices/{hash:016x}.txt"));
    if !cached.exists() {
        tools::cargo_about(checkout)?;
        let mut about = checkout.command("cargo-about");
        about.args(["generate", "--fail", "--config", SETTINGS]);
        files::write(
            &cached,
            &process::capture(about.args(selection).arg(TEMPLATE))?,
        )?;
    }
    files::read(&cached)
}

/// Returns the notices that apply to both artefacts.
fn shared(checkout: &Checkout) -> Result<String, Failure> {
    let standard_library = "Copyright The Rust Project Contributors. Used under the Apache License 2.0, \
                            which is in LICENSE-APACHE.";
    let sample = files::read(&checkout.path("crates/ringlab-sim/data/README.md"))?;
    Ok(section("The Rust standard library", standard_library)
        + &section("The sample keys", &sample))
}

fn glibc(checkout: &Checkout) -> Result<String, Failure> {
    let versions = process::capture(checkout.command("ldd").arg("--version"))?;
    let version = versions
        .lines()
        .next()
        .unwrap_or_default()
        .trim_start_matches("ldd ");
    // Debian and Ubuntu list the notices of glibc's individual files here.
    let copyright = fs::read_to_string("/usr/share/doc/libc6/copyright").unwrap_or_default();
    let licence = files::read(&checkout.path("packaging/notices/LGPL-2.1.txt"))?;
    Ok(format!(
        "The binary is linked statically with an unmodified glibc {version}.\n\
         Copyright Free Software Foundation, Inc. and others, under the LGPL 2.1 or later.\n\
         To link Ringlab with another glibc, build it from its source with `cargo xtask dist`.\n\n\
         {copyright}\n{licence}"
    ))
}

fn section(title: &str, text: &str) -> String {
    format!(
        "{title}\n{}\n\n{}\n\n",
        "=".repeat(title.len()),
        text.trim()
    )
}
