//! What a topology hashes, and why a key may have no owner.

use super::KeyType;

/// What a system hashes. See [`Topology::hashed`](super::Topology::hashed).
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub struct Hashed {
    /// A noun phrase, such as "the client's address".
    pub description: String,
    /// The field of an access log that supplies it.
    pub field: LogField,
    /// What the keys are, which decides how a file of them is read.
    pub kind: KeyKind,
}

/// What a system's keys are.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum KeyKind {
    /// Keys with no conventions of their own.
    #[default]
    Plain,
    /// The keys of Kafka records. They are opaque, so quotes and JSON are part of them.
    Record,
    /// Graphite metrics, for which the path of a whisper file can stand.
    Metric,
    /// Cassandra partition keys that have several columns.
    Composite(KeyType),
}

/// Returns the metric that a whisper file stores, or `None` if the path does not tell.
///
/// The path must be relative to the storage directory, or go through one named `whisper`.
#[must_use]
pub fn whisper_metric(path: &str) -> Option<String> {
    let path = path.strip_suffix(".wsp")?;
    let relative = match path.strip_prefix('/') {
        Some(_) => path.split_once("/whisper/")?.1,
        None => [
            "./",
            "graphite/whisper/",
            "graphite/storage/whisper/",
            "storage/whisper/",
            "whisper/",
        ]
        .into_iter()
        .fold(path, |path, prefix| {
            path.strip_prefix(prefix).unwrap_or(path)
        }),
    };
    match relative.strip_prefix("_tagged/") {
        // Two levels of directories come first. The file's name may be only a hash of the series.
        Some(tagged) => {
            let series = tagged.splitn(3, '/').nth(2)?;
            series.contains(';').then(|| series.replace("_DOT_", "."))
        }
        None => Some(relative.replace('/', ".")),
    }
}

/// A field of an access log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
#[cfg_attr(feature = "serde", serde(rename_all = "camelCase"))]
#[non_exhaustive]
pub enum LogField {
    /// The request's URI. Systems that do not route requests take it as an ordinary key.
    Uri,
    /// The client's address.
    Client,
    /// None: the usual log formats lack the value.
    Missing,
}

/// The reason that a key is not hashed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Unhashed {
    /// The request lacks the hashed part, so the proxy picks a server in turn or at random.
    Absent,
    /// The key is not the kind of value that the system hashes, such as a URI for an address.
    Mismatched,
    /// The relay's rules do not send the metric to this cluster.
    Unrouted,
}

impl Hashed {
    pub(crate) fn new(field: LogField, description: impl Into<String>) -> Self {
        Self {
            description: description.into(),
            field,
            kind: KeyKind::Plain,
        }
    }

    pub(crate) fn of_kind(kind: KeyKind, description: impl Into<String>) -> Self {
        Self {
            kind,
            ..Self::new(LogField::Uri, description)
        }
    }

    pub(crate) fn client() -> Self {
        Self::new(LogField::Client, "the client's address")
    }

    /// Describes a plain key, of which only a hash tag counts if there are `delimiters`.
    pub(crate) fn key(delimiters: Option<[u8; 2]>) -> Self {
        let tagged =
            |tag: [u8; 2]| format!("the key, or only its hash tag in {}", tag.escape_ascii());
        Self::new(
            LogField::Uri,
            delimiters.map_or_else(|| "the whole key".to_owned(), tagged),
        )
    }
}
