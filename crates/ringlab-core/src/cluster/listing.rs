//! Lists keys in byte order.
//!
//! A server's nodes each send a slice of their keys, which an [`OrderedPlan`](crate::store::api::OrderedPlan)
//! merges. Here every node is at hand, so a listing walks their indexes side by side, and reads only the
//! records that it returns. `cluster/tests/listing.rs` checks that both ways give the same entries.

use super::Cluster;
use super::record::Record;
use crate::kv::{ListOptions, Result};
use crate::ring::NodeId;
use crate::ring::hash::Token;
use crate::store::api::{ApiResult, Listing, Scan, check_coverage, intact_tokens};
use crate::store::model::pair::Key;
use crate::store::model::version::Siblings;
use crate::store::node::held_ranges;
use crate::store::storage::{KeyMerge, KeySource, Lookahead, RangeSet, boundary};

/// Takes a listed key and its record, and returns how many bytes they have added to the page.
type Visitor<'a> = dyn FnMut(&[u8], &Record) -> Result<usize> + 'a;

impl Cluster {
    /// Like [`Self::list_page`], but passes each key to `visitor`. Returns the cursor of the next page.
    #[doc(hidden)]
    pub fn visit_page(
        &self,
        options: ListOptions,
        visitor: &mut Visitor<'_>,
    ) -> Result<Option<String>> {
        self.visit_listing(options.into_listing()?.scan(), visitor)
    }

    pub(super) fn visit_listing(
        &self,
        scan: &Scan,
        visitor: &mut Visitor<'_>,
    ) -> Result<Option<String>> {
        let needed = scan.replicas_needed(&self.placement)?;
        let range = scan.range()?;
        let sources = match self.replicas_agree {
            true => self.covering_nodes(),
            false => self.answering_nodes(needed)?,
        };
        let nodes = sources.iter().map(|(id, _)| &self.driver.nodes()[id]);
        let stores = Vec::from_iter(nodes.map(|node| node.storage()));
        let indexes = stores.iter().map(|it| it.engine().live_keys(&range));
        let indexes = indexes.map(|keys| Lookahead::new(keys.map(|key| (key, ()))));
        let mut keys = KeyMerge::new(indexes.collect(), &range);
        let presentation = self.presentation();
        let (mut count, mut bytes) = (0, 0);
        while let Some((
            holder,
            &Lookahead {
                current: Some((name, ())),
                ..
            },
        )) = keys.first()
        {
            keys.skip();
            let key = Key::new(name).expect("the key has been stored");
            let read = |source: usize| stores[source].try_get(&key);
            let read = |source| read(source).expect("a disk in memory cannot fail");
            let mut record = Siblings::default();
            if self.replicas_agree {
                record = read(holder);
            } else {
                for (source, (_, tokens)) in sources.iter().enumerate() {
                    if tokens.contains(key.token()) {
                        record.join(&read(source));
                    }
                }
            }
            let Some(siblings) = presentation.visible(record) else {
                continue;
            };
            let token = key.token();
            bytes += visitor(name, &Record { token, siblings })?;
            count += 1;
            if count == scan.limit || bytes >= Listing::BYTES_MAX {
                let cursor = |next| scan.cursor_at(Some(&boundary(name, next)));
                return Ok(keys.first().and_then(|(_, it)| it.key()).map(cursor));
            }
        }
        Ok(None)
    }

    /// Returns nodes that have a copy of every key between them. Their copies stand for all, so the listing
    /// needs none of their tokens.
    fn covering_nodes(&self) -> Vec<(NodeId, RangeSet)> {
        let ring = &self.placement.ring;
        // Fewer nodes are left out than a key has replicas.
        let left_out = self.placement.replicas(Token(0)).len() - 1;
        let ids = ring.nodes().map(|node| node.id);
        let storing = ids.filter(|&id| ring.virtual_nodes_of(id) > 0);
        let covering = storing.skip(left_out);
        covering.map(|id| (id, RangeSet::default())).collect()
    }

    /// Returns each running node with the tokens that it can answer for. Fails unless that gives every token
    /// the `needed` answers.
    fn answering_nodes(&self, needed: u32) -> ApiResult<Vec<(NodeId, RangeSet)>> {
        let placement = &self.placement;
        let owners = held_ranges(&placement.ring, placement.sizes.replication);
        let answer = |(id, owned)| {
            let node = self.driver.nodes().get(&id)?;
            Some((id, intact_tokens(node, self.version, placement, &owned)?))
        };
        let answers = Vec::from_iter(owners.into_iter().filter_map(answer));
        let answered = answers.iter().map(|(_, tokens)| tokens.clone());
        check_coverage(&RangeSet::default().complement(), needed, answered).map_err(|error| {
            let members = Vec::from_iter(placement.ring.nodes().map(|node| node.id));
            self.explain(error, &members)
        })?;
        Ok(answers)
    }
}
