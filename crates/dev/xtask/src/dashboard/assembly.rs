//! Assembles the dashboard from compiled modules by following the `data-trunk` links of
//! `index.html`, so that Trunk need not be installed. The `trunk` step checks that Trunk writes the
//! same files.

use std::path::Path;
use std::thread;

use crate::checkout::Checkout;
use crate::files;
use crate::process::{self, Failure};

const LINK_START: &str = "<link data-trunk";

/// Replaces the contents of `folder` with the dashboard. `modules` holds Cargo's `.wasm` files.
pub(super) fn write(checkout: &Checkout, modules: &Path, folder: &Path) -> Result<(), Failure> {
    files::recreate(folder)?;
    let source = files::read(&checkout.path("index.html"))?;
    let mut parts = source.split(LINK_START);
    let mut page = parts.next().unwrap_or_default().to_owned();
    thread::scope(|scope| {
        // wasm-bindgen takes seconds for each module, so the links are expanded in parallel.
        let mut expansions = Vec::new();
        for (link, after) in parts.filter_map(|part| part.split_once('>')) {
            let expansion = scope.spawn(move || expand(checkout, link, modules, folder));
            expansions.push((expansion, after));
        }
        for (expansion, after) in expansions {
            page += &expansion.join().expect("expanding a link does not panic")?;
            page += after;
        }
        files::write(&folder.join("index.html"), &page)
    })
}

/// Writes the files of a link, and returns the HTML that replaces it.
fn expand(
    checkout: &Checkout,
    link: &str,
    modules: &Path,
    folder: &Path,
) -> Result<String, Failure> {
    let href = attribute(link, "href");
    let source = checkout.path(href);
    match attribute(link, "rel") {
        "inline" => {
            let tag = if href.ends_with(".css") {
                "style"
            } else {
                "script"
            };
            Ok(format!("<{tag}>{}</{tag}>", files::read(&source)?))
        }
        "copy-file" | "copy-dir" => {
            files::copy_into(&source, &folder.join(attribute(link, "data-target-path")))?;
            Ok(String::new())
        }
        "rust" => {
            let name = attribute(link, "data-bin");
            process::run(
                checkout
                    .command("wasm-bindgen")
                    .args(["--target=web", "--no-typescript", "--out-dir"])
                    .args([folder, &modules.join(format!("{name}.wasm"))]),
            )?;
            Ok(match attribute(link, "data-type") {
                "worker" => String::new(),
                _ => {
                    format!("<script>ringlabLoader.start('{name}.js', '{name}_bg.wasm');</script>")
                }
            })
        }
        other => Err(Failure::Usage(format!(
            "index.html has a link with rel=\"{other}\": add that case to {}",
            file!()
        ))),
    }
}

/// Returns the value of an attribute, or an empty string if the link does not have it.
fn attribute<'a>(link: &'a str, name: &str) -> &'a str {
    link.split_once(&format!(" {name}=\""))
        .and_then(|(_, rest)| rest.split('"').next())
        .unwrap_or_default()
}
