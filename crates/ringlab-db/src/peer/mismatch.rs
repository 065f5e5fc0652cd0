//! The handshakes that fail because of a mistake in the options.

use std::io;

use ringlab_core::internal::api::Surface;

use crate::terms::Terms;

/// Why the process at an address is no peer. It is the source of an [`io::Error`].
#[derive(Debug, thiserror::Error)]
#[error("{}", self.describe(Surface::Http))]
#[cfg_attr(
    not(feature = "peers"),
    expect(dead_code, reason = "only TLS has handshakes")
)]
pub(super) enum Mismatch {
    OtherSecret,
    NoPeerPort,
}

impl Mismatch {
    fn describe(&self, surface: Surface) -> String {
        let terms = Terms::of(surface);
        match self {
            Self::OtherSecret => format!(
                "it does not have this cluster's secret; check the address, and that {} is the same \
                 file on both sides",
                terms.secret
            ),
            Self::NoPeerPort => format!(
                "it is not a peer port; use the address from {}, not {}",
                terms.peer_listen, terms.listen
            ),
        }
    }
}

/// Describes the `error` of a call to another process, in the terms of `surface`.
pub(crate) fn describe_call_error(error: &io::Error, surface: Surface) -> String {
    let mismatch = error
        .get_ref()
        .and_then(|source| source.downcast_ref::<Mismatch>());
    mismatch.map_or_else(|| error.to_string(), |mismatch| mismatch.describe(surface))
}
