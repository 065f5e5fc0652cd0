//! A lane per peer that shows what it believed about a node over time.

use std::time::Duration;

use ringlab_sim::engine::protocol::Health;
use yew::prelude::*;

use crate::wire::learn::{PeerView, node_name};

/// Leaves room for the later steps, so that the lanes grow instead of rescaling.
const AXIS_MIN: Duration = Duration::from_secs(18);
const SECONDS_PER_LABEL: usize = 4;

pub(super) fn draw(elapsed: Duration, peers: &[PeerView], events: &[(Duration, String)]) -> Html {
    let axis = elapsed.max(AXIS_MIN);
    let percent = |time: Duration| 100.0 * time.div_duration_f64(axis);
    let left = |time| format!("left: {:.2}%", percent(time));
    let lane = |view: &PeerView| {
        let (tone, belief) = appearance(view.current());
        let history = view.changes.iter().map(|&(at, health)| {
            format!("{} from {:.1} s", appearance(health).1, at.as_secs_f64())
        });
        html! {
            <div class="peer-row">
                <span>{ node_name(view.peer) }</span>
                <div class="peer-lane" role="img" aria-label={history.collect::<Vec<_>>().join(", ")}>
                    for &(at, health) in &view.changes {
                        <i class={appearance(health).0} style={format!("{}; right: {:.2}%", left(at), percent(axis - elapsed))} />
                    }
                    for (at, _) in events { <b style={left(*at)} /> }
                </div>
                <span class={classes!("badge", tone)}>{ belief }</span>
            </div>
        }
    };
    html! {
        <div class="peer-views">
            <div class="peer-axis">
                for (at, event) in events { <span style={left(*at)}>{ event }</span> }
            </div>
            { for peers.iter().map(lane) }
            <div class="peer-axis muted">
                for second in (0..=axis.as_secs()).step_by(SECONDS_PER_LABEL) {
                    <span style={left(Duration::from_secs(second))}>{ format!("{second} s") }</span>
                }
            </div>
            <p class="lesson-legend">
                for (tone, belief) in [Health::Up, Health::Suspect, Health::Down].map(appearance) { <i class={tone} />{ belief } }
            </p>
        </div>
    }
}

const fn appearance(health: Health) -> (&'static str, &'static str) {
    match health {
        Health::Up => ("good", "Up"),
        Health::Suspect => ("warn", "Suspect"),
        Health::Down => ("bad", "Down"),
    }
}
