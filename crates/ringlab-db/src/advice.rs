//! Rewords the advice in an error for a program, which has options and functions instead of flags.
//!
//! Messages are written for operators, because most also go to logs, clients and peers, and some come
//! from a peer. The public functions pass their errors through here.

/// Advice that involves a command, and what a program does instead. They are replaced in this order.
const PHRASES: &[(&str, &str)] = &[
    (
        "`ringlab export --data DIR --salvage`",
        "`offline::export` (with `salvage`)",
    ),
    (
        "`ringlab export --salvage`",
        "`offline::export` (with `salvage`)",
    ),
    ("`ringlab export --data`", "`offline::export`"),
    ("or export without --data", "or export from the open store"),
    (
        ", or list and leave out such keys with --skip-siblings (?skip_siblings=true)",
        ", or remove their lines",
    ),
    (
        "from --peer-listen, not --listen",
        "from `Peering::listen`, not `Config::listen`",
    ),
    ("--expect (RINGLAB_EXPECT)", "--expect"),
    ("--tls-cert and --tls-key", "`Config::tls`"),
    ("pass --backend-w 1", "set `valkey::Options::w` to 1"),
    ("pass --backend-", "set --backend-"),
    ("--expect COUNT", "--expect"),
    ("--advertise HOST:PORT", "--advertise"),
    ("; add --", "; set --"),
    ("; omit --", "; unset --"),
];

/// Each flag, and the field that it sets.
const FLAGS: &[(&str, &str)] = &[
    ("--admin-token", "Config::admin_token"),
    ("--advertise", "Peering::advertise"),
    ("--backend", "Config::backend"),
    (
        "--backend-trust-settings",
        "valkey::Options::trust_settings",
    ),
    ("--backend-volatile", "valkey::Options::volatile"),
    ("--cluster-secret", "Peering::secret"),
    ("--cors-origin", "Config::cors_origins"),
    ("--expect", "Peering::expect"),
    ("--http-threads", "Config::http_threads"),
    ("--join", "Peering::join"),
    ("--nodes", "Config::nodes"),
    ("--old-admin-token", "Config::old_admin_token"),
    ("--old-read-token", "Config::old_read_token"),
    ("--old-token", "Config::old_token"),
    ("--peer-listen", "Config::peering"),
    ("--plain-http", "Config::plain_http"),
    ("--read-token", "Config::read_token"),
    ("--salvage", "Options::salvage"),
    ("--standby", "Peering::standby"),
    ("--token", "Config::token"),
];

/// Replaces the commands in a message. It leaves single flags alone, since they may be part of a key.
pub(crate) fn without_commands(message: &str) -> String {
    let replace = |text: String, (phrase, instead): &(&str, &str)| text.replace(phrase, instead);
    PHRASES.iter().fold(message.to_owned(), replace)
}

/// Replaces the commands and the flags in a message.
pub(crate) fn without_flags(message: &str) -> String {
    let reword = |word: &str| {
        let name = word.trim_end_matches([',', ';']);
        match FLAGS.iter().find(|(flag, _)| *flag == name) {
            Some((_, field)) => format!("`{field}`{}", &word[name.len()..]),
            None => word.to_owned(),
        }
    };
    Vec::from_iter(without_commands(message).split(' ').map(reword)).join(" ")
}

#[cfg(test)]
mod tests {
    use ringlab_core::internal::supervision::Problem;
    use ringlab_core::ring::NodeId;

    use super::*;

    #[test]
    fn only_whole_flags_are_replaced() {
        assert_eq!(
            without_flags("/a/--join has \"--token\"; omit --nodes, and use --join"),
            "/a/--join has \"--token\"; unset `Config::nodes`, and use `Peering::join`"
        );
    }

    #[test]
    fn the_advice_of_the_core_is_covered() {
        let advice = without_commands(&Problem::Unreadable.describe(NodeId(1)));
        assert!(
            advice.contains("`offline::export`") && !advice.contains("--"),
            "{advice}"
        );
    }
}
