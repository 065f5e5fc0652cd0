//! The responder's side of an exchange, which keeps no state between requests.

use std::sync::Arc;

use crate::ring::NodeId;
use crate::store::model::pair::Key;
use crate::store::model::settings::AntiEntropy;
use crate::store::model::version::Siblings;
use crate::store::protocol::merkle::Tree;
use crate::store::protocol::outbox::Outbox;
use crate::store::protocol::{AntiEntropyMessage, ExchangeHeader, ExchangeRefusal, Message};
use crate::store::storage::disk::Disk;

use super::{RepairContext, keys};

/// Responds to a request. A push that cannot be stored gets no response, so the initiator times
/// out.
pub(super) fn respond<D: Disk>(
    from: NodeId,
    request: AntiEntropyMessage,
    settings: Option<AntiEntropy>,
    context: &mut RepairContext<'_, D>,
    out: &mut Outbox<'_>,
) {
    let local = out.id;
    let (number, response) = match request {
        AntiEntropyMessage::Digests {
            header: ExchangeHeader { number, scope },
            height,
            digests,
        } => {
            let tree = context.comparable_tree(local, from, settings, scope);
            let nodes = tree.map(|tree| differing(tree, height, &digests));
            let response = nodes.map(|nodes| Some(AntiEntropyMessage::Differing { number, nodes }));
            (number, response)
        }
        AntiEntropyMessage::Keys {
            header: ExchangeHeader { number, scope },
            tokens,
            keys,
        } => {
            let tree = context.comparable_tree(local, from, settings, scope);
            let shared = tree.map(|tree| tree.ranges().intersection(&tokens));
            let response = shared.and_then(|shared| {
                let compared = keys::compare(context.replica.storage(), &shared, &keys);
                let difference = context
                    .replica
                    .ok_or_queue_error(compared)
                    .ok_or(ExchangeRefusal::Unreadable)?;
                Ok(Some(AntiEntropyMessage::Records { number, difference }))
            });
            (number, response)
        }
        AntiEntropyMessage::Push { header, records } => {
            let stored = store(from, header, records, settings, context, out);
            (header.number, stored.map(|()| None))
        }
        _ => return,
    };
    let refused = |reason| Some(AntiEntropyMessage::Refused { number, reason });
    if let Some(response) = response.unwrap_or_else(refused) {
        out.send(from, Message::AntiEntropy(response));
    }
}

/// Returns the tree nodes whose local digests differ from `digests`.
fn differing(tree: &Tree, height: u8, digests: &[(u32, u64)]) -> Vec<u32> {
    let differs = |(node, digest): &&(u32, u64)| tree.digest(height, *node) != Some(*digest);
    let nodes = digests.iter().filter(differs);
    nodes.map(|&(node, _)| node).collect()
}

/// Stores pushed records and acknowledges them after the next sync.
fn store<D: Disk>(
    from: NodeId,
    header: ExchangeHeader,
    records: Arc<[(Key, Siblings)]>,
    settings: Option<AntiEntropy>,
    context: &mut RepairContext<'_, D>,
    out: &mut Outbox<'_>,
) -> Result<(), ExchangeRefusal> {
    context.comparable_tree(out.id, from, settings, header.scope)?;
    if context.replica.has_room(None) {
        let number = header.number;
        let pushed = Message::AntiEntropy(AntiEntropyMessage::Pushed { number });
        context.replica.repair(records, Some((from, pushed)), out);
    }
    Ok(())
}
