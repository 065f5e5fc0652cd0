//! Decides what matters about an action. The result and the history's entry both show this value.

use ringlab_sim::internal::engine::protocol::{Cause, Impact, Member};

use super::change::Change;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Outcome<'a> {
    /// This many keys lost their last copy.
    Lost(u64),
    /// A node failed, or has returned and is still recovering.
    Outage(Impact),
    /// Nodes are back.
    Recovery { before: Impact, after: Impact },
    /// The virtual nodes changed, and with them the fullest node's multiple of its fair share.
    Balance { before: f64, after: f64, moved: u64 },
    /// N changed, which made this many copies, or deleted them if it is negative.
    Copies(i64),
    /// Nodes received this many copies, perhaps because a single node joined or left.
    Moved {
        copies: u64,
        node: Option<&'a Member>,
    },
}

impl<'a> Change<'a> {
    pub(crate) fn is_recovery(self) -> bool {
        matches!(self.outcome(), Outcome::Recovery { .. })
    }

    pub(super) fn outcome(self) -> Outcome<'a> {
        let (old, new) = (&**self.before, &**self.after);
        let [before, after] = new.impact;
        let moved = new.held.ring.received();
        match (&new.cause, self.peaks()) {
            _ if new.lost_keys() > 0 => Outcome::Lost(new.lost_keys()),
            (Cause::Fault(_), _) => {
                let is_waiting =
                    after != Impact::default() && new.members.iter().any(|it| it.is_recovering);
                if self.is_failure() || is_waiting {
                    Outcome::Outage(after)
                } else {
                    Outcome::Recovery { before, after }
                }
            }
            (Cause::VirtualNodes(_), Some((before, after))) => Outcome::Balance {
                before,
                after,
                moved,
            },
            (Cause::Copies(_), _) => Outcome::Copies(new.held.ring.growth()),
            _ => {
                let joined = new
                    .members
                    .iter()
                    .filter(|it| old.index_of(it.id).is_none());
                let left = old
                    .members
                    .iter()
                    .filter(|it| new.index_of(it.id).is_none());
                let mut nodes = joined.chain(left);
                Outcome::Moved {
                    copies: moved,
                    node: nodes.next().filter(|_| nodes.next().is_none()),
                }
            }
        }
    }
}
