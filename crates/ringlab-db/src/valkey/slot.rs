//! Maps keys to the hash slots of Valkey Cluster.

use crc::{CRC_16_XMODEM, Crc};

pub(super) const SLOTS: u16 = 16_384;

static CRC16: Crc<u16> = Crc::<u16>::new(&CRC_16_XMODEM);

pub(super) fn slot_of(key: &[u8]) -> u16 {
    CRC16.checksum(hash_tag(key).unwrap_or(key)) % SLOTS
}

/// Returns the bytes in the first pair of braces, unless there are none.
fn hash_tag(key: &[u8]) -> Option<&[u8]> {
    let rest = key.splitn(2, |&byte| byte == b'{').nth(1)?;
    let length = rest.iter().position(|&byte| byte == b'}')?;
    (length > 0).then(|| &rest[..length])
}

#[cfg(test)]
mod tests {
    use redis::cluster_routing::Slot;

    #[test]
    fn slots_match_the_client_library() {
        for key in [
            "", "foo", "{a}b", "b{a}", "{}{a}", "{{a}}", "{a}{b}", "}a{", "{a",
        ] {
            let slot = Slot::new(super::slot_of(key.as_bytes()));
            assert_eq!(slot, Some(Slot::for_key(key)), "{key}");
        }
    }
}
