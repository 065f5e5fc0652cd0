//! The state that all views share.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::engine::protocol::ClusterSpec;
use yew::{hook, use_context};

use crate::ui::palette::ColourScheme;
use crate::ui::route::Route;
use crate::ui::swatch::Tags;
use crate::wire::{LoadOutcome, LoadingState};

/// The cluster, the key set and the display preferences. Nothing here changes on every frame.
#[derive(Clone, Debug, PartialEq)]
pub struct Shared {
    /// The visible view.
    pub route: Route,
    /// The current nodes, settings and key source, once a cluster is open.
    pub spec: Option<Arc<ClusterSpec>>,
    /// The short labels of the nodes.
    pub tags: Rc<Tags>,
    /// The number of loaded keys, without those that users wrote, once a cluster is open.
    pub key_count: Option<u64>,
    /// The progress of the running key load.
    pub loading: Option<LoadingState>,
    /// The outcome of the latest key load.
    pub report: Option<Rc<LoadOutcome>>,
    /// The number of key loads that have ended, successfully or not.
    pub load_count: u32,
    /// The active colour scheme.
    pub scheme: ColourScheme,
    /// Whether the user prefers reduced motion.
    pub reduced_motion: bool,
}

/// Returns the shared state, and re-renders the component when it changes.
#[hook]
pub fn use_shared() -> Rc<Shared> {
    use_context().expect("App provides the shared state")
}
