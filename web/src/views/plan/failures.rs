//! The figures and charts of the failure impact.

use ringlab_plan::internal::format::{capitalized, count};
use ringlab_plan::plan::{Failures, Measure, Outage};
use yew::prelude::*;

use crate::charts::{Bar, BarChart, Colour, Unit};
use crate::ui::widgets::{Stat, Tone};

const WORST_SHOWN: usize = 10;

pub(super) fn view(failures: &Failures) -> Html {
    let harmful =
        |outages: &[Outage]| outages.iter().filter(|outage| loss(outage) > 0.0).count() as u64;
    let (unit, machines) = (
        failures.unit(),
        capitalized(&failures.input.terms.machine) + "s",
    );
    let kinds = [
        (
            machines.as_str(),
            &failures.nodes,
            harmful(&failures.nodes),
            failures.nodes.len() as u64,
        ),
        (
            "Pairs",
            &failures.pairs,
            failures.pairs_with_losses,
            failures.pairs_evaluated,
        ),
        (
            "Hosts",
            &failures.hosts,
            harmful(&failures.hosts),
            failures.hosts.len() as u64,
        ),
        (
            "Zones",
            &failures.zones,
            harmful(&failures.zones),
            failures.zones.len() as u64,
        ),
    ];
    let stops = |outages: &[Outage]| outages.iter().any(|outage| outage.stops_cluster);
    let lost = if kinds.iter().any(|(_, outages, ..)| stops(outages)) {
        "a server"
    } else if failures.copies > 1 {
        "a quorum"
    } else {
        "a copy"
    };
    html! {
        <>
            <dl class="stats">
                if failures.topics.is_empty() {
                    <Stat label="Copies of a key" value={failures.copies.to_string()}
                        note={format!("a read needs {}, a write {}", failures.read_quorum, failures.write_quorum)} />
                } else {
                    <Stat label="Topics" value={count(failures.topics.len() as u64)} note={format!("with {} partitions", count(failures.input.total.keys))} />
                }
                for (kind, _, harmful, all) in kinds.into_iter().filter(|&(.., all)| all > 0) {
                    <Stat label={format!("{kind} that can fail")} value={format!("{} of {}", count(all - harmful), count(all))}
                        note={format!("with {lost} left for every {unit}")} tone={if harmful == 0 { Tone::Good } else { Tone::Warn }} />
                }
            </dl>
            <div class="plan-charts">
                for (kind, outages, ..) in kinds {
                    { worst(format!("Worst {}: {unit}s without {lost}", kind.to_lowercase()), outages) }
                }
                { heirs(failures) }
            </div>
        </>
    }
}

fn loss(outage: &Outage) -> f64 {
    outage.no_read_quorum.max(outage.no_write_quorum)
}

fn worst(title: String, outages: &[Outage]) -> Html {
    let harmful = outages
        .iter()
        .filter(|outage| loss(outage) > 0.0)
        .take(WORST_SHOWN);
    let colour = |outage: &Outage| {
        if outage.no_copy > 0.0 {
            Colour::Bad
        } else {
            Colour::Warn
        }
    };
    let bars: Vec<_> = harmful
        .map(|outage| Bar::new(outage.name.clone(), colour(outage), loss(outage)))
        .collect();
    html! { if !bars.is_empty() { <BarChart {title} {bars} unit={Unit::Percent} export=true /> } }
}

/// Draws who takes over from the busiest node.
fn heirs(failures: &Failures) -> Option<Html> {
    let outage = failures
        .nodes
        .iter()
        .filter(|outage| !outage.heirs.is_empty())
        .max_by_key(|outage| outage.inherited.requests)?;
    let bars: Vec<_> = outage
        .heirs
        .iter()
        .map(|heir| {
            Bar::new(
                heir.name.clone(),
                Colour::Accent,
                Measure::Requests.share(heir.load, outage.inherited),
            )
        })
        .collect();
    let kind = if failures.has_brokers { "broker " } else { "" };
    let load = if failures.topics.is_empty() {
        "requests"
    } else {
        "partitions"
    };
    Some(
        html! { <BarChart title={format!("Who takes the {load} of {kind}{}", outage.name)} {bars} unit={Unit::Percent} export=true /> },
    )
}
