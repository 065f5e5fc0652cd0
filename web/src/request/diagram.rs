//! A request's messages as a sequence diagram, and the version vectors in its reply.

use std::rc::Rc;

use ringlab_core::ring::NodeId;
use ringlab_sim::internal::lab::protocol::{Delivery, KeyVersion, Party, Sequence, VectorEntry};
use yew::prelude::*;

use crate::charts::{Arrow, ArrowKind, Colour, Owner, SequenceDiagram};
use crate::engine::nodes::FORMER_NODE;
use crate::format::numbers::duration;
use crate::format::text;
use crate::ui::widgets::Table;

#[derive(PartialEq, Properties)]
pub(crate) struct Props {
    pub sequence: Sequence,
    pub coordinator: NodeId,
    pub names: Rc<Vec<(NodeId, String)>>,
}

#[component]
pub(crate) fn RequestDiagram(props: &Props) -> Html {
    let Sequence {
        messages, versions, ..
    } = &props.sequence;
    let Some(first) = messages.first() else {
        return Html::default();
    };
    let mut parties = Vec::new();
    let mut column = |party: Party| {
        parties
            .iter()
            .position(|&known| known == party)
            .unwrap_or_else(|| {
                parties.push(party);
                parties.len() - 1
            })
    };
    let arrows = messages.iter().map(|message| Arrow {
        from: column(message.from),
        to: column(message.to),
        label: match message.delivery {
            Delivery::InFlight => format!("{} (in flight)", message.label),
            _ => message.label.clone(),
        },
        time: duration(message.sent.since(first.sent)),
        kind: match message.delivery {
            Delivery::Lost => ArrowKind::Lost,
            _ if message.is_reply => ArrowKind::Reply,
            _ => ArrowKind::Request,
        },
    });
    let arrows: Vec<_> = arrows.collect();
    let actors: Vec<_> = parties
        .into_iter()
        .map(|party| actor(props, party))
        .collect();
    html! {
        <div class="stack request-diagram">
            <SequenceDiagram title="Messages" {actors} {arrows} export=true />
            if !versions.is_empty() { { version_table(props, versions) } }
            if versions.len() > 1 {
                <p class="muted small">{ "No version vector includes another sibling's write, so all of them are kept." }</p>
            }
        </div>
    }
}

fn actor(props: &Props, party: Party) -> Owner {
    let (name, colour) = match party {
        Party::Node(node) if node == props.coordinator => ("Coordinator".to_owned(), Colour::Muted),
        Party::Node(node) => (name_of(&props.names, node), Colour::Node(node)),
        _ => ("Client".to_owned(), Colour::Muted),
    };
    Owner { name, colour }
}

fn version_table(props: &Props, versions: &[KeyVersion]) -> Html {
    let entry = |entry: &VectorEntry| {
        let name = entry
            .node
            .map_or_else(|| "loaded".to_owned(), |node| name_of(&props.names, node));
        format!("{name}: {}", entry.counter)
    };
    html! {
        <Table label="Versions">
            <thead><tr><th>{ "Value" }</th><th>{ "Write" }</th><th>{ "Version vector" }</th></tr></thead>
            <tbody>
                for version in versions {
                    <tr>
                        <td>
                            if let Some(value) = &version.value { { text::key(&String::from_utf8_lossy(value)) } } else { <em>{ "deleted" }</em> }
                        </td>
                        <td><code translate="no">{ entry(&version.dot) }</code></td>
                        <td><code translate="no">{ format!("{{{}}}", version.context.iter().map(entry).collect::<Vec<_>>().join(", ")) }</code></td>
                    </tr>
                }
            </tbody>
        </Table>
    }
}

/// Returns a node's name, if it is among `names`.
pub(crate) fn name_of(names: &[(NodeId, String)], node: NodeId) -> String {
    names
        .iter()
        .find(|entry| entry.0 == node)
        .map_or_else(|| FORMER_NODE.to_owned(), |entry| entry.1.clone())
}
