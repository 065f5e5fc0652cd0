//! Parser for the `CLUSTER NODES` output of Redis Cluster and Valkey, which has one line per node.

use super::{Entry, ImportError, REDIS_SLOTS, Word, lines, range};

/// Number of fields before the slots: id, address, flags, master, ping and pong times, epoch and
/// link state.
const FIXED_FIELDS: usize = 8;

/// Parses the nodes, and names each by its address, or by its id if the address is unknown. A
/// migrating slot belongs to its current owner.
pub(super) fn read(text: &str) -> Result<Vec<Entry<'_>>, ImportError> {
    let mut entries = Vec::new();
    let mut taken = [false; REDIS_SLOTS as usize];
    // `nodes.conf` ends with a line of variables.
    let is_node = |first: &Word<'_>| first.text != "vars" && !first.text.starts_with('#');
    for words in lines(text).filter(|words| words.first().is_some_and(is_node)) {
        let Some((fields, slots)) = words.split_at_checked(FIXED_FIELDS) else {
            return Err(words[0].error(format!(
                "expected {FIXED_FIELDS} fields (id, address, flags, master, ping time, pong time, \
                 epoch and link state), found {}",
                words.len()
            )));
        };
        let has_flag = |wanted| fields[2].text.split(',').any(|flag| flag == wanted);
        let (id, is_master) = (fields[0].text, fields[3].text == "-" && !has_flag("slave"));
        let mut entry = match has_flag("noaddr") || has_flag("handshake") {
            false => Entry::new(id, address(fields[1])?, fields[1]),
            // A master without an address still owns its slots, so name it by id.
            true if !slots.is_empty() => Entry::new(id, id, fields[0]),
            true => continue,
        };
        entry.zone = auxiliary_field(fields[1], "availability-zone").unwrap_or_default();
        entry.has_failed = has_flag("fail");
        entry.is_suspected = has_flag("fail?");
        entry.no_failover = !is_master && has_flag("nofailover");
        entry.master = (!is_master).then_some(fields[3].text);
        for &word in slots
            .iter()
            .filter(|word| is_master && !word.text.starts_with('['))
        {
            entry.slots.push(range(word, &mut taken)?);
        }
        entries.push(entry);
    }
    Ok(entries)
}

/// Extracts `ip:port` from `ip:port@bus-port,hostname,field=value`.
fn address(word: Word<'_>) -> Result<String, ImportError> {
    let text = word.text.split('@').next().unwrap_or_default();
    match (text.rsplit_once(':'), auxiliary_field(word, "tls-port")) {
        (Some((ip, "0")), Some(port)) => Ok(format!("{ip}:{port}")),
        (Some(_), _) => Ok(text.to_owned()),
        (None, _) => Err(word.expected("an address ip:port")),
    }
}

/// Returns the value of a `field=value` that follows the address.
fn auxiliary_field<'a>(address: Word<'a>, name: &str) -> Option<&'a str> {
    let mut fields = address.text.split(',');
    fields.find_map(|field| field.strip_prefix(name)?.strip_prefix('='))
}
