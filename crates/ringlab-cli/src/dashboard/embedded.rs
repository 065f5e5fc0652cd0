//! The dashboard's files, embedded at compile time by `cargo xtask dist`.

use std::collections::BTreeMap;

use include_dir::{Dir, include_dir};

static DIST: Dir<'_> = include_dir!("$RINGLAB_EMBED_DIR");
// Unlike the macro above, this makes Cargo rebuild the crate when the variable changes.
const _: &str = env!("RINGLAB_EMBED_DIR");

pub(crate) fn files() -> BTreeMap<String, &'static [u8]> {
    let (mut files, mut folders) = (BTreeMap::new(), vec![&DIST]);
    while let Some(folder) = folders.pop() {
        folders.extend(folder.dirs());
        files.extend(
            folder
                .files()
                .map(|file| (file.path().display().to_string(), file.contents())),
        );
    }
    files
}
