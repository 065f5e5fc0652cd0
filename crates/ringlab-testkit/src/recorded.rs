//! Adapts the files that `record.sh`, among the server's fixtures, has recorded.

use std::fmt::Display;
use std::fs;
use std::path::Path;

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
