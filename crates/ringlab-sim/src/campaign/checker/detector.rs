//! M5: what nodes believe of each other changes no ownership, and who was away accuses nobody for
//! it, as long as its clock tells it.

use std::collections::BTreeMap;
use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab::store::model::settings::Setting;
use ringlab::store::protocol::message::Event;
use ringlab::time::Instant;

use super::{Check, Checker, Found, Scene};
use crate::world::cluster::Sight;

/// Shorter than any wait for an answer to a probe: who accuses so soon after a pause has not asked.
const TOO_SOON: Duration = Duration::from_millis(10);

#[derive(Default)]
pub(super) struct Detector {
    /// When each node went on, after so many whole periods.
    resumed: BTreeMap<NodeId, (Instant, u128)>,
}

impl Checker for Detector {
    fn saw(&mut self, sight: &Sight, scene: &Scene<'_>, found: &mut Found) {
        match sight {
            Sight::Resumed(node, away) => {
                let period = scene.chosen.most(Setting::GossipInterval);
                let periods = away.as_millis() / u128::from(period.max(1));
                if scene.cluster.is_clock_right(*node) {
                    self.resumed.insert(*node, (scene.now(), periods));
                }
            }
            Sight::Event(_, Event::ChangeBegan { version, .. }) if !scene.layout_changes => {
                let what = format!("nobody wants the change to {version}");
                found.report(Check::BeliefsChangeNothing, scene.now(), what);
            }
            Sight::Event(node, Event::Suspected { node: suspect, by }) if node == by => {
                self.accuses((*node, *suspect), 1, scene, found);
            }
            // Who was away between two periods has missed nothing that it convicts by.
            Sight::Event(node, Event::Down { node: suspect, by }) if node == by => {
                self.accuses((*node, *suspect), 2, scene, found);
            }
            _ => {}
        }
    }
}

impl Detector {
    /// A node accuses another one: not at once after it was away for so many periods.
    fn accuses(
        &self,
        (node, suspect): (NodeId, NodeId),
        periods: u128,
        scene: &Scene<'_>,
        found: &mut Found,
    ) {
        let is_too_soon =
            |&(at, away): &(Instant, u128)| away >= periods && scene.now().since(at) < TOO_SOON;
        // Its clock may have gone wrong since it went on.
        let is_told = scene.cluster.is_clock_right(node);
        if is_told && self.resumed.get(&node).is_some_and(is_too_soon) {
            let what = format!("{node:?} was away and accuses {suspect:?}");
            found.report(Check::BeliefsChangeNothing, scene.now(), what);
        }
    }
}
