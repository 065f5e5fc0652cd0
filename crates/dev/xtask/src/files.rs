//! File operations whose errors name the path.

use std::path::{Path, PathBuf};
use std::{fs, io};

use crate::process::Failure;

pub(crate) fn read(path: &Path) -> Result<String, Failure> {
    fs::read_to_string(path).map_err(failed(path))
}

/// Writes a file, creating its directory if necessary.
pub(crate) fn write(path: &Path, contents: &str) -> Result<(), Failure> {
    let folder = path.parent().expect("the path names a file");
    fs::create_dir_all(folder)
        .and_then(|()| fs::write(path, contents))
        .map_err(failed(path))
}

/// Returns the paths in `folder`, sorted.
pub(crate) fn list(folder: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut paths: Vec<PathBuf> = fs::read_dir(folder)
        .and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect())
        .map_err(failed(folder))?;
    paths.sort();
    Ok(paths)
}

/// Returns the files at or under `path`, sorted. A path that does not exist has none.
pub(crate) fn walk(path: &Path) -> Result<Vec<PathBuf>, Failure> {
    let mut found = Vec::new();
    if path.is_dir() {
        for child in list(path)? {
            found.extend(walk(&child)?);
        }
    } else if path.exists() {
        found.push(path.to_owned());
    }
    Ok(found)
}

/// Copies a file or a whole directory into `folder`, creating `folder` if necessary.
pub(crate) fn copy_into(source: &Path, folder: &Path) -> Result<(), Failure> {
    fs::create_dir_all(folder).map_err(failed(folder))?;
    let copy = folder.join(source.file_name().expect("the path ends with a name"));
    if !source.is_dir() {
        return fs::copy(source, copy).map(drop).map_err(failed(source));
    }
    for child in list(source)? {
        copy_into(&child, &copy)?;
    }
    Ok(())
}

/// Replaces `folder` with an empty one.
pub(crate) fn recreate(folder: &Path) -> Result<(), Failure> {
    if folder.exists() {
        fs::remove_dir_all(folder).map_err(failed(folder))?;
    }
    fs::create_dir_all(folder).map_err(failed(folder))
}

/// Returns a function that adds `path` to an I/O error.
pub(crate) fn failed(path: &Path) -> impl FnOnce(io::Error) -> Failure {
    let path = path.to_owned();
    |error| Failure::File { path, error }
}
