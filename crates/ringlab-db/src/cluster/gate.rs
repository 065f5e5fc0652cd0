//! Tells a server what to do with requests while its store is not open.

/// Stands between requests and a store that is starting.
pub trait RequestGate: Sync {
    /// Makes requests wait, because the store is about to open.
    fn hold(&self);

    /// Refuses requests, because the store waits for `reason`, which may take any time.
    fn refuse(&self, reason: String);
}

/// The gate of a store that gets no requests before it is open.
pub(crate) struct NoGate;

impl RequestGate for NoGate {
    fn hold(&self) {}

    fn refuse(&self, _reason: String) {}
}
