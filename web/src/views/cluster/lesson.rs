//! What a lesson can ask of the Cluster view, which knows nothing else about the course.

use crate::mechanisms::Mechanism;

/// A control or a part of the picture that only some lessons need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Feature {
    /// Add node and Remove node.
    Membership,
    /// The slider for the number of virtual nodes.
    VirtualNodes,
    /// The switch that shows the last change under `hash mod n`.
    Compare,
    /// The form with Put and Get.
    Requests,
    /// Its switch that holds messages.
    Hold,
    /// The slider for the number of copies.
    Copies,
    /// The choice between two users, and their names in a request's steps.
    Users,
    /// The outlines of the zones.
    Zones,
    /// The switch that spreads copies over zones.
    Spread,
    /// The selected node's weight and zone.
    NodeEditor,
    /// A picture beside the ring.
    Picture(Mechanism),
}

/// What the picture plays after the fact. A lesson must not give its outcome away before then.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Playing {
    Request,
    /// The comparison of two Merkle trees.
    Repair,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Lesson {
    pub shows: &'static [Feature],
    /// The key and the value that the request form starts with.
    pub example: [&'static str; 2],
    /// Whether Put is the next thing to press.
    pub suggests_put: bool,
}

impl Lesson {
    pub(super) fn picture(self) -> Option<Mechanism> {
        self.shows.iter().find_map(|feature| match *feature {
            Feature::Picture(mechanism) => Some(mechanism),
            _ => None,
        })
    }
}

impl Default for Lesson {
    /// Returns what the view offers outside the course. `city` moves to the first node that joins.
    fn default() -> Self {
        Self {
            shows: &[
                Feature::Membership,
                Feature::VirtualNodes,
                Feature::Compare,
                Feature::Requests,
                Feature::Hold,
                Feature::Copies,
                Feature::NodeEditor,
            ],
            example: ["city", "Lisbon"],
            suggests_put: false,
        }
    }
}
