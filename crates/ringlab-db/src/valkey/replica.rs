//! A replica, as its primary's `INFO` describes it.

use redis::InfoDict;

use super::endpoint::Address;

/// A replica reports its offset every second, so one that has been silent for this long has a fault.
const SILENT_SECONDS: u64 = 2;

#[derive(Clone, Debug)]
pub(super) struct Replica {
    pub(super) address: Address,
    /// Whether the primary has sent it a copy of the data. Only then can it confirm a write.
    pub(super) is_online: bool,
    pub(super) is_silent: bool,
    /// How much of the primary's stream of writes it has confirmed.
    pub(super) offset: u64,
}

impl Replica {
    /// Returns the replicas that could take over. `connected_slaves` also counts a backup in progress,
    /// the target of a slot migration, and the second connection of a replica that copies the data.
    pub(super) fn all_in(info: &InfoDict) -> Vec<Self> {
        let connected: u32 = info.get("connected_slaves").unwrap_or_default();
        let lines = (0..connected).filter_map(|index| info.get::<String>(&format!("slave{index}")));
        lines.filter_map(|line| Self::parse(&line)).collect()
    }

    fn parse(line: &str) -> Option<Self> {
        let field = |name| line.split(',').find_map(|field| field.strip_prefix(name));
        let number = |name| field(name)?.parse::<u64>().ok();
        let address = Address {
            host: field("ip=")?.to_owned(),
            port: field("port=")?.parse().ok()?,
        };
        (address.port != 0 && field("type=") != Some("rdb-channel")).then(|| Self {
            address,
            is_online: field("state=") == Some("online"),
            is_silent: number("lag=") >= Some(SILENT_SECONDS),
            offset: number("offset=").unwrap_or_default(),
        })
    }
}

pub(super) fn count_online(replicas: &[Replica]) -> u32 {
    replicas.iter().filter(|it| it.is_online).count() as u32
}
