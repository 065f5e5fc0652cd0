//! Puts the server's health report into the headline that the simulated cluster has.

use ringlab_sim::internal::engine::protocol::Condition;
use yew::prelude::*;

use super::model::Cluster;
use crate::format::text::{plural, reason};
use crate::ui::headline::{HAS_QUORUMS, HealthHeadline, status};
use crate::ui::widgets::Tone;

/// `is_stale` means that the server has stopped answering.
pub(super) fn headline(cluster: &Cluster, is_stale: bool) -> Html {
    if is_stale {
        return html! {
            <HealthHeadline tone={Tone::Bad} status="The cluster's health is unknown." effect="">{ "" }</HealthHeadline>
        };
    }
    let down = cluster.nodes.iter().filter_map(|node| {
        let condition = Some(node.condition()).filter(|&condition| condition != Condition::Well);
        Some((node.name.clone(), condition?))
    });
    let down: Vec<_> = down.collect();
    let troubled = cluster.nodes.iter().filter(|node| node.problem.is_some());
    let caveat = Some(troubled.count() as u64)
        .filter(|&nodes| nodes > 0)
        .map(|nodes| plural(nodes, "reports a problem", "report problems"));
    let tone = match &cluster.problems[..] {
        _ if cluster.is_failing => Tone::Bad,
        [] if down.is_empty() && caveat.is_none() => Tone::Good,
        _ => Tone::Warn,
    };
    let mut problems = cluster.problems.iter().map(reason);
    let effect = match (cluster.is_failing, cluster.is_ringlab()) {
        (true, false) => "Some keys are unavailable.".to_owned(),
        (false, true) if !down.is_empty() => HAS_QUORUMS.to_owned(),
        (false, false) if !down.is_empty() => "Every key is still available.".to_owned(),
        _ => problems.next().unwrap_or_default(),
    };
    let details: Vec<_> = problems.chain([cluster.description.clone()]).collect();
    html! {
        <HealthHeadline {tone} status={status(cluster.nodes.len() as u64, &down, caveat)} {effect}>
            { details.join(" ") }
        </HealthHeadline>
    }
}
