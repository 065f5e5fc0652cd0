//! "Simulate this cluster": copies the nodes, the settings and a key sample into the other views.

use percent_encoding::percent_decode_str;
use ringlab_client::{Placement, Sample, SettingEntry, SettingList};
use ringlab_core::store::model::settings::{Setting, SettingError, Settings};
use ringlab_sim::internal::lab::protocol::Link;
use ringlab_sim::internal::spec::{self, ClusterSpec, KeySource};
use yew::prelude::*;

use super::ClusterProps;
use super::api::{Api, Error};
use super::form::use_task;
use super::model::Cluster;
use crate::format::numbers::count;
use crate::format::text::plural;
use crate::hooks::use_channel;
use crate::route::{Route, View};
use crate::ui::widgets::{Notice, Tone};
use crate::views::plan::{DraftAction, use_draft};
use crate::wire::live::{LiveChannel, Rehearsal};
use crate::wire::views::FromViews;

#[component]
pub(super) fn Simulate(props: &ClusterProps) -> Html {
    let (task, draft) = (use_task(&props.api), use_draft());
    let worker = use_channel::<LiveChannel>(|()| {});
    let onclick = {
        let (props, task) = (props.clone(), task.clone());
        move |_| {
            let (ClusterProps { api, cluster }, worker, draft) =
                (props.clone(), worker.clone(), draft.clone());
            task.run(async move {
                let sample: Sample = api.get("admin/sample").await?;
                worker.send(&rehearsal(
                    &cluster,
                    &fetch_settings(&api, &cluster).await?,
                    &sample,
                )?);
                FromViews::Rehearse.send();
                draft.dispatch(DraftAction::Open(match &cluster.placement {
                    Placement::Slots(slots) => slots.cluster_nodes.clone(),
                    Placement::Ring(_) => String::new(),
                }));
                Ok(describe(&cluster, &sample))
            });
        }
    };
    let open =
        |view| Callback::from(move |_| FromViews::Show(Route::new(view, "").to_string()).send());
    let outcome = task.view(|message| html! {
        <Notice tone={Tone::Good}>
            <div class="row">
                <span>{ message }</span>
                <button class="button small" onclick={open(View::Plan)}>{ "Plan a change" }</button>
                <button class="button small" onclick={open(View::Cluster)}>{ "Open the simulation" }</button>
            </div>
        </Notice>
    });
    html! {
        <>
            <button class="button primary push" title="Replaces the simulated cluster and its keys" {onclick}>{ "Simulate this cluster" }</button>
            <div class="live-outcome">{ outcome }</div>
        </>
    }
}

pub(super) async fn fetch_settings(api: &Api, cluster: &Cluster) -> Result<Settings, Error> {
    let defaults = spec::Settings::default().store().map_err(Error::new)?;
    if !cluster.is_ringlab() {
        // As many copies as a shard has nodes, of which one must answer.
        let copies = (cluster.nodes.len() / cluster.owners().count().max(1)) as u64;
        let values = [
            (Setting::N, copies.min(Setting::N.maximum())),
            (Setting::R, 1),
            (Setting::W, 1),
        ];
        return defaults.with(&values).map_err(Error::new);
    }
    let SettingList { settings: entries } = api.get("admin/settings").await?;
    let parse = |entry: &SettingEntry| {
        let setting = Setting::from_name(&entry.name)?;
        Ok((setting, setting.parse(&entry.value)?))
    };
    let values: Result<Vec<_>, SettingError> = entries.iter().map(parse).collect();
    values
        .and_then(|values| defaults.with(&values))
        .map_err(Error::new)
}

fn rehearsal(cluster: &Cluster, settings: &Settings, sample: &Sample) -> Result<Rehearsal, Error> {
    if sample.keys.is_empty() {
        return Err(Error::new(
            "the cluster has no keys to copy; put some first",
        ));
    }
    let mut link = Link::fresh(1);
    link.spec = ClusterSpec {
        keys: KeySource::Own {
            label: "the live cluster".into(),
            keys: sample.keys.len() as u64,
        },
        nodes: cluster.node_specs().map_err(Error::new)?,
        next_id: cluster
            .nodes
            .iter()
            .map(|node| node.id + 1)
            .fold(1, u32::max),
        ..ClusterSpec::fresh(1)
    };
    if let Placement::Ring(ring) = &cluster.placement {
        link.spec.settings.virtual_nodes = ring.virtual_nodes;
    }
    link.spec.settings.set_store(settings);
    link.spec.check().map_err(Error::new)?;
    let keys = sample
        .keys
        .iter()
        .map(|row| (percent_decode_str(&row.key).collect(), row.bytes));
    Ok(Rehearsal {
        link,
        keys: keys.collect(),
    })
}

fn describe(cluster: &Cluster, sample: &Sample) -> String {
    let copied = sample.keys.len() as u64;
    let mut message = format!(
        "Copied the cluster and {}, without their values.",
        plural(copied, "key", "keys")
    );
    if sample.estimated_keys > copied {
        message += &format!(
            " That is a sample of about {}, so scale counts, sizes and durations up.",
            count(sample.estimated_keys)
        );
    }
    if !cluster.is_ringlab() {
        message +=
            " Plan uses Valkey's own slots; the simulation runs Ringlab's store on its primaries.";
    }
    message
}
