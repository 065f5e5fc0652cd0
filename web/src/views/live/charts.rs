//! Charts of the live cluster's traffic and transfers.

use ringlab_client::Traffic as Counters;
use yew::prelude::*;

use super::ClusterProps;
use crate::charts::{Axis, Colour, LineChart, Series, TransferMatrix, Unit};
use crate::format::numbers::count;
use crate::format::text::reason;
use crate::ui::widgets::{Card, Notice, Tone};

#[derive(PartialEq, Properties)]
pub(super) struct TrafficProps {
    pub samples: Vec<Counters>,
}

#[component]
pub(super) fn Traffic(TrafficProps { samples }: &TrafficProps) -> Html {
    let rate = |name: &str, colour, total: fn(&Counters) -> u64| {
        let points = samples.array_windows().map(|[before, after]| {
            let requests = total(after).saturating_sub(total(before));
            (
                after.seconds - samples[0].seconds,
                requests as f64 / (after.seconds - before.seconds),
            )
        });
        Series::new(name, colour, points.collect())
    };
    let series = vec![
        rate("Errors", Colour::Bad, |sample| sample.errors),
        rate("Writes", Colour::Good, |sample| sample.writes),
        rate("Reads", Colour::Accent, |sample| sample.reads),
    ];
    let (x, y) = (
        Axis::new("Time", Unit::Seconds),
        Axis::new("Requests a second", Unit::Count),
    );
    html! { <div class="card"><LineChart title="Traffic through this server" {series} {x} {y} /></div> }
}

#[component]
pub(super) fn Transfers(ClusterProps { cluster, .. }: &ClusterProps) -> Html {
    let names: Vec<_> = cluster.nodes.iter().map(|node| node.name.clone()).collect();
    let transfers = cluster.transfers.clone();
    html! {
        <Card title="Transfers">
            if let Some(change) = &cluster.change {
                <p>
                    { format!("A change is in its {} phase. ", change.phase) }
                    { format!("It has made {} of about {} copies.", count(change.keys_copied), count(change.keys_estimated)) }
                </p>
                if let Some(remedy) = &change.remedy {
                    <Notice tone={Tone::Warn}>{ reason(remedy) }</Notice>
                }
            }
            if transfers.is_empty() {
                <p class="muted">{ "No data is moving." }</p>
            } else {
                <TransferMatrix title="Share of the key space" {names} {transfers} unit={Unit::Percent} />
            }
        </Card>
    }
}
