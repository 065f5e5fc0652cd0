//! `wasm-bindgen`, with only the options that Trunk and this repository's builds pass to it.

mod cache;

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use lexopt::prelude::*;
use wasm_bindgen_cli_support::Bindgen;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Everything besides the module that determines the output.
#[derive(Default, Hash)]
struct Options {
    name: String,
    is_for_web: bool,
    no_typescript: bool,
    omit_default_module_path: bool,
    remove_name_section: bool,
}

fn main() -> anyhow::Result<()> {
    let mut options = Options::default();
    let mut module = None;
    let mut folder = None;
    let mut parser = lexopt::Parser::from_env();
    while let Some(argument) = parser.next()? {
        match argument {
            Long("version") => {
                println!("wasm-bindgen {VERSION}");
                return Ok(());
            }
            Long("out-dir") => folder = Some(PathBuf::from(parser.value()?)),
            Long("out-name") => options.name = parser.value()?.string()?,
            Long("target") => match parser.value()?.string()?.as_str() {
                "web" => options.is_for_web = true,
                other => bail!("--target {other} needs the full tool; install wasm-bindgen-cli"),
            },
            Long("no-typescript") => options.no_typescript = true,
            Long("omit-default-module-path") => options.omit_default_module_path = true,
            Long("remove-name-section") => options.remove_name_section = true,
            Value(path) => module = Some(PathBuf::from(path)),
            other => bail!(
                "{}; add it to crates/dev/xtask/tools/src/main.rs",
                other.unexpected()
            ),
        }
    }
    let module = module.context("the module's path is missing")?;
    let folder = folder.context("--out-dir is missing")?;
    if options.name.is_empty() {
        let stem = module.file_stem().context("the module has no file name")?;
        options.name = stem.to_string_lossy().into_owned();
    }
    cache::generate(&module, (VERSION, &options), &folder, |module, folder| {
        generate(module, &options, folder)
    })
    .with_context(|| format!("cannot process {}", module.display()))
}

fn generate(module: &Path, options: &Options, folder: &Path) -> anyhow::Result<()> {
    Bindgen::new()
        .input_path(module)
        .out_name(&options.name)
        .web(options.is_for_web)?
        .typescript(!options.no_typescript)
        .omit_default_module_path(options.omit_default_module_path)
        .remove_name_section(options.remove_name_section)
        .generate(folder)
}
