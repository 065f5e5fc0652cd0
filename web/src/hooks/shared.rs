//! The state that all views share.

use std::rc::Rc;
use std::sync::Arc;

use ringlab_sim::internal::engine::protocol::ClusterSpec;
use yew::{hook, use_context};

use crate::route::Route;
use crate::ui::palette::ColourScheme;
use crate::ui::tags::Tags;
use crate::wire::views::PageState;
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
    /// The name of each node, and the slot of its colour.
    pub slots: Rc<Vec<(String, u32)>>,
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

impl Shared {
    pub(crate) fn to_page_state(&self) -> PageState {
        PageState {
            route: self.route.to_string(),
            spec: self.spec.clone(),
            slots: self.slots.to_vec(),
            key_count: self.key_count,
            loading: self.loading.clone(),
            report: self.report.as_deref().cloned(),
            load_count: self.load_count,
            is_dark: self.scheme == ColourScheme::Dark,
            reduced_motion: self.reduced_motion,
        }
    }

    pub(crate) fn from_page_state(state: PageState) -> Self {
        let nodes = state.spec.iter().flat_map(|spec| &spec.nodes);
        Self {
            route: Route::parse(&state.route).unwrap_or_default(),
            tags: Rc::new(Tags::new(nodes.map(|node| node.name.as_str()))),
            spec: state.spec,
            slots: Rc::new(state.slots),
            key_count: state.key_count,
            loading: state.loading,
            report: state.report.map(Rc::new),
            load_count: state.load_count,
            scheme: if state.is_dark {
                ColourScheme::Dark
            } else {
                ColourScheme::Light
            },
            reduced_motion: state.reduced_motion,
        }
    }
}

/// Returns the shared state, and re-renders the component when it changes.
#[hook]
pub fn use_shared() -> Rc<Shared> {
    use_context().expect("App provides the shared state")
}
