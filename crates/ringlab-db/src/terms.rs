//! The words in which advice names this crate's options: flags and commands for an operator, and fields and
//! functions for a Rust program.
//!
//! A message is worded once, where it is made. Logs, the status and the answers to peers are for operators.

use ringlab_core::internal::api::Surface;

/// The names of the options and actions that advice mentions, on one [`Surface`].
pub(crate) struct Terms {
    /// The verb for giving an option.
    pub(crate) set: &'static str,
    /// The verb for leaving an option out.
    pub(crate) unset: &'static str,
    pub(crate) nodes: &'static str,
    pub(crate) backend: &'static str,
    /// The option that gives a process peers.
    pub(crate) peering: &'static str,
    /// The option that has the address of the peer port.
    pub(crate) peer_listen: &'static str,
    pub(crate) listen: &'static str,
    pub(crate) join: &'static str,
    pub(crate) standby: &'static str,
    pub(crate) secret: &'static str,
    pub(crate) expect: &'static str,
    pub(crate) expect_count: &'static str,
    pub(crate) expect_or_variable: &'static str,
    pub(crate) advertise_address: &'static str,
    #[cfg(feature = "valkey")]
    pub(crate) lower_backend_w: &'static str,
    #[cfg(feature = "valkey")]
    pub(crate) trust_settings: &'static str,
    #[cfg(feature = "valkey")]
    pub(crate) accept_volatile: &'static str,
    pub(crate) offline_export: &'static str,
    pub(crate) salvaging_export: &'static str,
    pub(crate) salvage: &'static str,
    pub(crate) export_online: &'static str,
    pub(crate) skip_siblings: &'static str,
}

impl Terms {
    pub(crate) fn of(surface: Surface) -> Self {
        let term = |command, program| match surface {
            Surface::Rust => program,
            _ => command,
        };
        Self {
            set: term("add", "set"),
            unset: term("omit", "unset"),
            nodes: term("--nodes", "`Config::nodes`"),
            backend: term("--backend", "`Config::backend`"),
            peering: term("--peer-listen", "`Config::peering`"),
            peer_listen: term("--peer-listen", "`Peering::listen`"),
            listen: term("--listen", "`Config::listen`"),
            join: term("--join", "`Peering::join`"),
            standby: term("--standby", "`Peering::standby`"),
            secret: term("--cluster-secret", "`Peering::secret`"),
            expect: term("--expect", "`Peering::expect`"),
            expect_count: term("--expect COUNT", "`Peering::expect`"),
            expect_or_variable: term("--expect (RINGLAB_EXPECT)", "`Peering::expect`"),
            advertise_address: term("--advertise HOST:PORT", "`Peering::advertise`"),
            #[cfg(feature = "valkey")]
            lower_backend_w: term("pass --backend-w 1", "set `valkey::Options::w` to 1"),
            #[cfg(feature = "valkey")]
            trust_settings: term(
                "pass --backend-trust-settings",
                "set `valkey::Options::trust_settings`",
            ),
            #[cfg(feature = "valkey")]
            accept_volatile: term("pass --backend-volatile", "set `valkey::Options::volatile`"),
            offline_export: term("`ringlab export --data`", "`offline::export`"),
            salvaging_export: term(
                "`ringlab export --data DIR --salvage`",
                "`offline::export` (with `salvage`)",
            ),
            salvage: term("--salvage", "`Options::salvage`"),
            export_online: term("export without --data", "export from the open store"),
            skip_siblings: term(
                "list and leave out such keys with --skip-siblings (?skip_siblings=true)",
                "remove their lines",
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use ringlab_core::internal::supervision::Problem;
    use ringlab_core::ring::NodeId;

    use super::*;

    #[test]
    fn the_core_names_the_salvage_as_this_crate_does() {
        let advice = Problem::Unreadable.describe_on(Surface::Rust, NodeId(1));
        let salvage = Terms::of(Surface::Rust).salvaging_export;
        assert!(advice.ends_with(salvage), "{advice}");
    }
}
