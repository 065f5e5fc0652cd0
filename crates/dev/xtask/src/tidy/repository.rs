//! Loads the files that the checks inspect.

use std::fs;
use std::io;
use std::path::Path;

use crate::process::Failure;

/// The repository's Rust sources, manifests and lock files.
pub(super) struct Repository {
    pub(super) files: Vec<File>,
}

/// A text file, with its path relative to the repository root.
pub(super) struct File {
    pub(super) path: String,
    pub(super) text: String,
}

/// Directories of generated or downloaded files.
const SKIPPED: [&str; 3] = ["target", "node_modules", "dist"];
const EXTENSIONS: [&str; 4] = ["rs", "toml", "json", "lock"];

impl Repository {
    /// Reads the files under `root`, in path order.
    pub(super) fn read(root: &Path) -> Result<Repository, Failure> {
        let mut texts = Vec::new();
        collect(root, "", &mut texts).map_err(|error| Failure::File {
            path: root.to_path_buf(),
            error,
        })?;
        Ok(Repository::from_files(texts))
    }

    /// Creates a repository from `(path, text)` pairs.
    pub(super) fn from_files(
        texts: impl IntoIterator<Item = (impl Into<String>, impl Into<String>)>,
    ) -> Repository {
        let files = texts.into_iter().map(|(path, text)| File {
            path: path.into(),
            text: text.into(),
        });
        Repository {
            files: files.collect(),
        }
    }
}

fn collect(root: &Path, directory: &str, texts: &mut Vec<(String, String)>) -> io::Result<()> {
    let mut entries: Vec<_> = fs::read_dir(root.join(directory))?.collect::<Result<_, _>>()?;
    entries.sort_by_key(fs::DirEntry::file_name);
    for entry in entries {
        let name = entry.file_name().to_string_lossy().into_owned();
        // Skip `.git` and editors' hidden files.
        if name.starts_with('.') {
            continue;
        }
        let path = if directory.is_empty() {
            name.clone()
        } else {
            format!("{directory}/{name}")
        };
        if entry.file_type()?.is_dir() {
            if !SKIPPED.contains(&name.as_str()) {
                collect(root, &path, texts)?;
            }
        } else if is_checked(&name) {
            texts.push((path, fs::read_to_string(entry.path())?));
        }
    }
    Ok(())
}

fn is_checked(name: &str) -> bool {
    Path::new(name)
        .extension()
        .and_then(|extension| extension.to_str())
        .is_some_and(|extension| EXTENSIONS.contains(&extension))
}
