//! `wasm-bindgen`, with only the options that Trunk and this repository's builds pass to it.

use anyhow::{Context, bail};
use lexopt::prelude::*;
use wasm_bindgen_cli_support::Bindgen;

fn main() -> anyhow::Result<()> {
    let mut bindgen = Bindgen::new();
    bindgen.typescript(true).omit_default_module_path(false);
    let mut folder = None;
    let mut parser = lexopt::Parser::from_env();
    while let Some(argument) = parser.next()? {
        match argument {
            Long("version") => {
                println!("wasm-bindgen {}", env!("CARGO_PKG_VERSION"));
                return Ok(());
            }
            Long("out-dir") => folder = Some(parser.value()?),
            Long("out-name") => _ = bindgen.out_name(&parser.value()?.string()?),
            Long("target") => match parser.value()?.string()?.as_str() {
                "web" => _ = bindgen.web(true)?,
                other => bail!("--target {other} needs the full tool; install wasm-bindgen-cli"),
            },
            Long("no-typescript") => _ = bindgen.typescript(false),
            Long("omit-default-module-path") => _ = bindgen.omit_default_module_path(true),
            Long("remove-name-section") => _ = bindgen.remove_name_section(true),
            Value(module) => _ = bindgen.input_path(module),
            other => bail!(
                "{}; add it to crates/xtask/tools/src/main.rs",
                other.unexpected()
            ),
        }
    }
    bindgen.generate(folder.context("--out-dir is missing")?)
}
