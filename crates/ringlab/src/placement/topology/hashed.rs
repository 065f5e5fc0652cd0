//! What a topology hashes, and why a key may have no owner.

/// What a system hashes. See [`Topology::hashed`](super::Topology::hashed).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hashed {
    /// A noun phrase, such as "the client's address".
    pub description: String,
    /// The field of an access log that supplies it.
    pub field: LogField,
}

/// A field of an access log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
}

impl Hashed {
    pub(crate) fn new(field: LogField, description: impl Into<String>) -> Self {
        Self {
            description: description.into(),
            field,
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
