//! Unpacks and adapts the files that `record.sh`, among the server's fixtures, has recorded.

use std::fmt::Display;
use std::fs;
use std::hash::{DefaultHasher, Hasher};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The releases that have an archive, oldest first.
pub const RELEASES: [&str; 14] = [
    "b63fe00", "83ff498e", "f2e16b7a", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0",
    "0.9.0", "1.0.0", "1.1.0", "2.0.0", "3.0.0",
];

/// Returns `first` and the later ones of [`RELEASES`].
pub fn releases_since(first: &str) -> impl Iterator<Item = &'static str> {
    let index = RELEASES.iter().position(|&release| release == first);
    let index = index.expect("the release has an archive");
    RELEASES.into_iter().skip(index)
}

/// Returns the path of a file or directory in a release's archive, which is unpacked on first use. All
/// tests share the files, so copy them before you change them.
pub fn fixture(release: &str, name: &str) -> PathBuf {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let archive = root.join(format!(
        "crates/ringlab-server/tests/fixtures/{release}.tar.gz"
    ));
    let mut digest = DefaultHasher::new();
    digest.write(&fs::read(&archive).expect("the release has an archive"));
    let cache = root.join("target/fixtures");
    let unpacked = cache.join(format!("{release}-{:x}", digest.finish()));
    if !unpacked.exists() {
        fs::create_dir_all(&cache).expect("target/ is writable");
        let staging = tempfile::tempdir_in(cache).expect("target/ is writable");
        let mut tar = Command::new("tar");
        tar.arg("-xzf").arg(archive).arg("-C").arg(staging.path());
        assert!(tar.status().expect("tar is installed").success());
        // The rename fails if another test has unpacked the archive meanwhile.
        let renamed = fs::rename(staging.path(), &unpacked);
        assert!(unpacked.exists(), "{renamed:?}");
    }
    unpacked.join(name)
}

/// Replaces the recorded peer addresses in a `cluster.json` or `SECRET.members` file. That voids its
/// checksums, so they are dropped, as in the files of releases up to 0.3.0.
pub fn move_recorded_peers(path: &Path, addresses: &[impl Display]) {
    let recorded = fs::read_to_string(path).expect("the recorded file is readable");
    let lines = recorded
        .lines()
        .filter(|line| !line.contains("\"checksum\""));
    let mut text = String::new();
    for line in lines {
        text += line.split_once(" checksum=").map_or(line, |(text, _)| text);
        text += "\n";
    }
    for (number, address) in (1..).zip(addresses) {
        text = text.replace(&format!("127.0.0.1:2101{number}"), &address.to_string());
    }
    fs::write(path, text).expect("the copy is writable");
}
