//! User-facing text of the keys panel.

use ringlab_sim::dataset::loading::{Loading, Stage};
use ringlab_sim::engine::protocol::KeySource;

use super::KeyChoice;
use crate::ui::numbers::{bytes, count, percent};
use crate::ui::text::plural;
use crate::wire::LoadOutcome;

/// The panel title.
pub const TITLE: &str = "Keys";
/// Accessible name of the source tabs.
pub const SOURCE: &str = "Source";
/// Description and attribution of the sample.
pub const SAMPLE: &str = "50,000 npm packages with their monthly downloads as requests, from npm package download-counts (MIT).";
/// Button that loads the sample.
pub const LOAD_SAMPLE: &str = "Load sample";
/// Button that generates a dataset.
pub const GENERATE: &str = "Generate";
/// Button that opens the file dialog.
pub const PICK: &str = "Choose a file";
/// Description of the accepted file formats.
pub const FORMATS: &str = "Drop a file anywhere on the page. Lines, CSV or TSV (key[,requests[,bytes]]) or JSON lines, plain or gzip; up to 5,000,000 keys or 500 MB. A row without requests counts as 1 request; one without bytes, as the bytes of its key and its requests as digits.";
/// Privacy note below the file picker.
pub const PRIVATE: &str = "Your file is read here, in this tab. It is never uploaded. A link has its name and the keys that you put or delete, and no others.";
/// Label of the distribution selector.
pub const SHAPE: &str = "Requests";
/// Label of the key count field.
pub const COUNT: &str = "Keys";
/// Label of the seed field.
pub const SEED: &str = "Seed";
/// Label of the Zipf exponent field.
pub const EXPONENT: &str = "Exponent";
/// Label of the field for the hot key's share of requests.
pub const HOT_PERCENT: &str = "Percent";
/// Option for uniformly distributed requests.
pub const UNIFORM: &str = "Uniform";
/// Option for Zipf-distributed requests.
pub const ZIPF: &str = "Zipf";
/// Option for sequentially named keys.
pub const SEQUENTIAL: &str = "Sequential names";
/// Option for a single hot key.
pub const HOT_KEY: &str = "One hot key";
/// Button that cancels loading.
pub const CANCEL: &str = "Cancel";
/// Shown after the user cancels.
pub const CANCELLED: &str = "Cancelled. The keys from before stay.";
/// Error for a failed download of the sample.
pub const NOT_FETCHED: &str = "it could not be fetched from beside the page";
/// Error for an unreadable file.
pub const NOT_READ: &str = "the browser could not read it";
/// Error for a link whose key file is not loaded.
pub const OWN_MISSING: &str = "own keys are not in a link: load the file";
/// Error for an invalid Zipf exponent.
pub const NOT_AN_EXPONENT: &str = "A number from 0.001 to 3 is expected.";

/// Returns the label of a source tab.
#[must_use]
pub const fn choice(choice: KeyChoice) -> &'static str {
    match choice {
        KeyChoice::Sample => "Sample",
        KeyChoice::Generated => "Generated",
        KeyChoice::Own => "Your file",
    }
}

/// Formats the progress of a load.
#[must_use]
pub fn loading(loading: &Loading) -> String {
    let percentage = loading.total.filter(|&total| total > 0);
    let percentage = percentage.map(|total| percent(loading.done as f64 / total as f64));
    match (loading.stage, percentage) {
        (Stage::Reading, Some(percentage)) => format!("Reading: {percentage}"),
        (Stage::Reading, None) => format!("Reading: {}", bytes(loading.done)),
        (Stage::Making, percentage) => format!("Making keys: {}", percentage.unwrap_or_default()),
        (Stage::Sorting, percentage) => {
            format!("Sorting by token: {}", percentage.unwrap_or_default())
        }
    }
}

/// Formats the outcome of a load.
#[must_use]
pub fn report(report: &LoadOutcome) -> String {
    match report {
        LoadOutcome::Loaded(report) => {
            let mut parts = vec![
                plural(report.total.keys, "distinct key", "distinct keys"),
                plural(report.rows, "row", "rows"),
            ];
            if report.duplicates > 0 {
                parts.push(plural(
                    report.duplicates,
                    "duplicate added",
                    "duplicates added",
                ));
            }
            if report.bad_rows > 0 {
                parts.push(plural(report.bad_rows, "bad row", "bad rows"));
            }
            let parts = parts.join(" · ");
            if report.label.is_empty() {
                parts
            } else {
                format!("{}: {parts}", report.label)
            }
        }
        LoadOutcome::Failed { label, reason } if label.is_empty() => {
            format!("Not loaded: {reason}.")
        }
        LoadOutcome::Failed { label, reason } => format!("{label} was not loaded: {reason}."),
        LoadOutcome::Cancelled => CANCELLED.to_owned(),
    }
}

/// Describes the loaded dataset.
#[must_use]
pub fn loaded_dataset(source: &KeySource, keys: u64) -> String {
    let name = match source {
        KeySource::Sample => "the sample",
        KeySource::Generated(_) => "generated keys",
        KeySource::Own { label, .. } => label,
    };
    format!("On the ring: {name}, {}.", plural(keys, "key", "keys"))
}

/// Formats the heading of the list of invalid rows.
#[must_use]
pub fn bad_rows(bad: u64, shown: u64) -> String {
    if bad > shown {
        format!(
            "{} bad rows, the first {} of them",
            count(bad),
            count(shown)
        )
    } else {
        plural(bad, "bad row", "bad rows")
    }
}
