//! Writes the dashboard's files to a directory, for a static host.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

use anyhow::{Context, Result, ensure};

/// Writes `files` by their relative paths into `directory`, which must be missing or empty.
pub(super) fn write(directory: &Path, files: &BTreeMap<String, &[u8]>) -> Result<()> {
    ensure!(
        !files.is_empty(),
        ringlab_server::internal::DASHBOARD_NOT_INCLUDED
    );
    let name = directory.display();
    let mut existing = fs::create_dir_all(directory)
        .and_then(|()| fs::read_dir(directory))
        .with_context(|| format!("cannot use {name}; give --out a directory that you can write"))?;
    ensure!(
        existing.next().is_none(),
        "{name} is not empty, so nothing was written; give --out a new or empty directory"
    );
    for (path, contents) in files {
        let path = directory.join(path);
        create(&path, contents).with_context(|| {
            let path = path.display();
            format!("cannot write {path}; delete the incomplete {name} before you try again")
        })?;
    }
    Ok(())
}

/// Fails instead of replacing a file that has appeared in the meantime.
fn create(path: &Path, contents: &[u8]) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    File::create_new(path)?.write_all(contents)
}
