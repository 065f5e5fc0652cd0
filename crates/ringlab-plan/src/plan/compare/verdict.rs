//! Summarizes a comparison for a reader who has each algorithm's figures in a chart.

use super::report::SIMILAR_MOVEMENT;
use super::{Comparison, Contender};
use crate::placement::VIRTUAL_NODES;
use crate::placement::topology::Topology;
use crate::plan::format::percent;
use crate::plan::headline::Headline;

/// A placement is nearly as even as another if its peak is at most this many times the other's.
const SIMILAR_PEAK: f64 = 1.15;

impl Contender {
    fn is_nearly_as_even_as(&self, other: &Self) -> bool {
        let peaks = self.peak_after.zip(other.peak_after);
        peaks.is_some_and(|(own, other)| own <= SIMILAR_PEAK * other)
    }
}

impl Comparison {
    /// Takes the place of [`headline`](Self::headline). If more virtual nodes are enough, it recommends
    /// staying with the ring.
    pub(super) fn verdict(
        &mut self,
        topology: &Topology,
        is_example: bool,
        keys_needed: Option<u64>,
    ) -> Headline {
        let mut headline = self.disputes();
        if is_example && self.has_only_rivals() {
            return headline;
        }
        headline.lead_or_follow(self.movement(is_example));
        let mut keeps_ring = false;
        self.conclude(&mut headline, keys_needed, |best| {
            if let Some(sentence) = self.sufficient_ring(topology, best) {
                keeps_ring = true;
                return sentence;
            }
            format!(
                "The most even placement with little movement is {}.",
                best.label()
            )
        });
        if keeps_ring {
            self.recommended = Some(self.contenders[0].name.clone());
        }
        headline
    }

    /// Compares what the current placement moves with the ideal.
    fn movement(&self, is_example: bool) -> String {
        let moved = self.contenders[0].moved_share.unwrap_or_default();
        let (subject, ideal) = (self.subject(is_example), percent(self.ideal_share));
        let amount = if self.uneven_peak().is_some() {
            format!("less than the ideal {ideal} of the keys, but only because it is uneven")
        } else if moved > SIMILAR_MOVEMENT * self.ideal_share {
            format!("more than the ideal {ideal} of the keys")
        } else if SIMILAR_MOVEMENT * moved < self.ideal_share {
            format!("less than the ideal {ideal} of the keys")
        } else {
            format!("about the ideal {ideal} of the keys")
        };
        format!("{subject} current placement moves {amount}.")
    }

    /// Says so if the ring is nearly as even as the `best` placement, as it is or with the default
    /// number of virtual nodes.
    fn sufficient_ring(&self, topology: &Topology, best: &Contender) -> Option<String> {
        let [current, default, ..] = &self.contenders[..] else {
            return None;
        };
        let virtual_nodes = topology.ring()?.virtual_nodes();
        if best.is_current {
            return None;
        }
        if current.is_nearly_as_even_as(best) {
            return Some(
                "The ring has enough virtual nodes to be nearly as even as the best.".to_owned(),
            );
        }
        let has_fewer = virtual_nodes < VIRTUAL_NODES;
        (has_fewer && default.is_nearly_as_even_as(best)).then(|| {
            format!("More virtual nodes are enough: with the default {VIRTUAL_NODES}, the ring is nearly as even as the best.")
        })
    }
}
