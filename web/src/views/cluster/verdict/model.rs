//! View model of the verdict panel: summarizes the latest change, or the current balance if there
//! has been none.

use ringlab::keyspace::{Imbalance, Load};
use ringlab_sim::engine::protocol::{
    ChangeReport, Hottest, NodeRow, NodeTable, PossibleDataLoss, UndoAction,
};

use super::text;
use crate::ui::numbers::{bytes, count, factor, percent, percent_of, ratio};
use crate::views::cluster::nodes::model::{name_of, present, row_of};
use crate::views::cluster::settings::model::value_text;

#[cfg(test)]
pub(crate) mod tests;

/// The fraction of a node's excess requests that a factor must explain to be named as the cause.
const CAUSE_THRESHOLD: f64 = 0.5;

/// The contents of the verdict panel.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Verdict {
    /// The one-sentence summary.
    pub headline: String,
    /// The sentences below the headline.
    pub details: Vec<String>,
    /// The keys moved, next to the perfect-balance and modulo baselines. Empty without a change.
    pub measures: Vec<Measure>,
    /// The key figures.
    pub figures: Vec<Figure>,
}

/// A labelled bar that shows a fraction of all keys.
#[derive(Clone, Debug, PartialEq)]
pub struct Measure {
    /// The bar's label.
    pub label: String,
    /// The fraction, from 0 to 1.
    pub fraction: f64,
}

/// A labelled statistic.
#[derive(Clone, Debug, PartialEq)]
pub struct Figure {
    /// The statistic's name.
    pub label: String,
    /// The formatted value.
    pub value: String,
    /// A short explanation or unit.
    pub note: String,
}

/// Builds the verdict for the latest change, or for the current state if `change` is `None`.
#[must_use]
pub fn verdict(table: &NodeTable, change: Option<&ChangeReport>) -> Verdict {
    match change {
        Some(change) if is_settings_change(change) => settings_verdict(change),
        Some(change) => change_verdict(table, change),
        None => state_verdict(table),
    }
}

const fn is_settings_change(change: &ChangeReport) -> bool {
    matches!(change.deed, UndoAction::Set(..) | UndoAction::Configure)
}

/// Summarizes a settings change. It affects replicas but no primaries, so there are no baselines.
fn settings_verdict(change: &ChangeReport) -> Verdict {
    let action = describe_action(&change.deed);
    let headline = match change.to_copy {
        Load { keys: 0, .. } => text::no_copies(&action),
        Load {
            keys, bytes: size, ..
        } => text::copies(&action, keys, &bytes(size)),
    };
    Verdict {
        headline,
        details: extra_traffic(change),
        measures: Vec::new(),
        figures: change_figures(change),
    }
}

/// Explains any traffic beyond the new copies.
fn extra_traffic(change: &ChangeReport) -> Vec<String> {
    let Load {
        keys, bytes: size, ..
    } = change.sent_again;
    let resent = (keys > 0).then(|| text::sent_again(keys, &bytes(size)));
    let needed = change.to_copy.keys + keys;
    let duplicates = (change.sent.keys > needed).then(|| text::duplicate_sends(change.sent.keys));
    resent.into_iter().chain(duplicates).collect()
}

fn change_verdict(table: &NodeTable, change: &ChangeReport) -> Verdict {
    let total = change.total;
    let key_fraction = |keys: u64| ratio(keys, total.keys);
    let is_finished = change.ended.is_some();
    let headline = if change.moved.keys == 0 {
        text::nothing_moved(&describe_action(&change.deed), is_finished)
    } else {
        text::moved(
            &describe_action(&change.deed),
            is_finished,
            &count(change.moved.keys),
            total.keys,
            &percent(key_fraction(change.moved.keys)),
            &bytes(change.moved.bytes),
            &percent_of(change.moved.requests, total.requests),
        )
    };
    let balance = percent(key_fraction(change.balance.keys));
    let caveat = modulo_caveat(change);
    let modulo = match (caveat, change.modulo) {
        (Some(caveat), _) => caveat.to_owned(),
        (None, Some(modulo)) => text::modulo(&percent(key_fraction(modulo.keys))),
        (None, None) => text::MODULO_COUNTING.to_owned(),
    };
    let mut details = change.bereft.map(data_loss).unwrap_or_default();
    details.push(text::baselines(&balance, &modulo));
    details.extend(extra_traffic(change));
    if let Some(hottest) = &change.hottest {
        let node = name_of(table, hottest.node);
        let fraction = percent_of(hottest.load.requests, total.requests);
        details.push(text::hottest(
            &node,
            &fraction,
            &cause(table, hottest, total),
        ));
    }
    let measure = |label: &str, keys| Measure {
        label: label.to_owned(),
        fraction: key_fraction(keys),
    };
    let mut measures = vec![
        measure(text::MOVED, change.moved.keys),
        measure(text::BALANCE, change.balance.keys),
    ];
    if let (None, Some(modulo)) = (caveat, change.modulo) {
        measures.push(measure(text::MODULO, modulo.keys));
    }
    Verdict {
        headline,
        details,
        measures,
        figures: change_figures(change),
    }
}

/// Describes the data that was, or may have been, lost with the replaced nodes.
fn data_loss(loss: PossibleDataLoss) -> Vec<String> {
    let PossibleDataLoss {
        of_all,
        of_a_quorum,
    } = loss;
    let certain_loss = (of_all > 0.0).then(|| text::certain_loss(&percent(of_all)));
    let possible_loss = (of_a_quorum > 0.0).then(|| text::possible_loss(&percent(of_a_quorum)));
    let sentences: Vec<String> = certain_loss.into_iter().chain(possible_loss).collect();
    if sentences.is_empty() {
        return vec![text::NOTHING_LOST.to_owned()];
    }
    sentences
}

/// Explains why a node is the hottest. The cause is its hottest key if that accounts for enough of
/// its excess requests, else its surplus of keys if that does, and else the popularity of its keys.
fn cause(table: &NodeTable, hottest: &Hottest, total: Load) -> String {
    let Some(key) = hottest.keys.first() else {
        return String::new();
    };
    let fair = row_of(table, hottest.node).map_or(0.0, |row| row.fair);
    let excess = |amount: u64, total: u64| amount as f64 - fair * total as f64;
    let excess_requests = excess(hottest.load.requests, total.requests);
    let excess_keys = excess(hottest.load.keys, total.keys) / total.keys as f64;
    let name = key_text(&key.key);
    let fraction = percent_of(key.requests, total.requests);
    if excess_requests <= 0.0 {
        text::hottest_key(&name, &fraction)
    } else if key.requests as f64 >= excess_requests * CAUSE_THRESHOLD {
        text::because_of_key(&name, &fraction)
    } else if excess_keys * total.requests as f64 >= excess_requests * CAUSE_THRESHOLD {
        text::because_of_keys(&name, &fraction)
    } else {
        text::because_of_popular_keys(&name, &fraction)
    }
}

/// Returns why the modulo baseline does not apply to a change that keeps the node count.
fn modulo_caveat(change: &ChangeReport) -> Option<&'static str> {
    if change.modulo.is_some_and(|modulo| modulo.keys > 0) {
        return None;
    }
    match change.deed {
        UndoAction::Reweight(_) => Some(text::MODULO_NO_WEIGHTS),
        UndoAction::Rezone(_) => Some(text::MODULO_NO_ZONES),
        UndoAction::Replace(..) => Some(text::MODULO_NO_NAMES),
        _ => None,
    }
}

fn change_figures(change: &ChangeReport) -> Vec<Figure> {
    let (keys_before, keys) = &change.keys;
    let (requests_before, requests) = &change.requests;
    vec![
        figure(
            text::REROUTED,
            count(change.rerouted.keys),
            text::REROUTED_NOTE,
        ),
        figure(
            text::COPIED,
            count(change.to_copy.keys),
            &bytes(change.to_copy.bytes),
        ),
        figure(text::LOST, count(change.lost.keys), text::LOST_NOTE),
        peak(text::KEYS_PEAK, Some(keys_before), keys),
        peak(text::REQUESTS_PEAK, Some(requests_before), requests),
    ]
}

fn state_verdict(table: &NodeTable) -> Verdict {
    let nodes = present(table).count() as u64;
    if table.total.keys == 0 {
        return Verdict {
            headline: text::empty(nodes),
            ..Verdict::default()
        };
    }
    let keys = |row: &&NodeRow| row.primary.keys;
    let requests = |row: &&NodeRow| row.primary.requests;
    let storing = || present(table).filter(|row| row.weight.thousandths() > 0);
    let mut details = Vec::new();
    if let (Some(most), Some(least)) = (storing().max_by_key(keys), storing().min_by_key(keys)) {
        details.push(text::spread(
            (most.name.as_str(), most.primary.keys),
            (least.name.as_str(), least.primary.keys),
        ));
    }
    if let Some(hot) = storing().max_by_key(requests)
        && hot.primary.requests > 0
    {
        let fraction = percent_of(hot.primary.requests, table.total.requests);
        details.push(text::hottest(hot.name.as_str(), &fraction, ""));
    }
    let fullness = |row: &&NodeRow| ratio(row.primary.keys, table.total.keys) / row.fair;
    let fullest = storing().max_by(|one, other| fullness(one).total_cmp(&fullness(other)));
    Verdict {
        headline: text::evenness(
            table.total.keys,
            nodes,
            fullest.map_or("", |row| row.name.as_str()),
            &percent((table.keys.max_over_mean - 1.0).max(0.0)),
        ),
        details,
        measures: Vec::new(),
        figures: state_figures(table),
    }
}

fn state_figures(table: &NodeTable) -> Vec<Figure> {
    vec![
        peak(text::KEYS_PEAK, None, &table.keys),
        peak(text::REQUESTS_PEAK, None, &table.requests),
        figure(
            text::VARIATION,
            percent(table.keys.coefficient_of_variation),
            text::VARIATION_NOTE,
        ),
        figure(text::STORED, bytes(table.total.bytes), text::STORED_NOTE),
    ]
}

/// Describes an action as the subject of a sentence.
#[must_use]
pub fn describe_action(action: &UndoAction) -> String {
    match action {
        UndoAction::Add(_, Some(name)) => text::adding(name.as_str()),
        UndoAction::Add(nodes, None) => text::adding_many(*nodes),
        UndoAction::Remove(_, Some(name)) => text::removing(name.as_str()),
        UndoAction::Remove(nodes, None) => text::removing_many(*nodes),
        UndoAction::Replace(_, Some(lost)) => text::replacing(lost.as_str()),
        UndoAction::Replace(nodes, None) => text::replacing_many(*nodes),
        UndoAction::Reweight(name) => text::reweighting(name.as_str()),
        UndoAction::Rezone(name) => text::rezoning(name.as_str()),
        &UndoAction::Set(setting, value) => {
            text::setting(setting.row().name, &value_text(setting, value))
        }
        UndoAction::Configure => text::CONFIGURING.to_owned(),
        UndoAction::Open => text::OPENING.to_owned(),
        UndoAction::Load => text::LOADING.to_owned(),
        UndoAction::Put(key) => text::putting(&key_text(key)),
        UndoAction::Delete(key) => text::deleting(&key_text(key)),
    }
}

fn key_text(key: &[u8]) -> String {
    crate::ui::text::key(&String::from_utf8_lossy(key))
}

/// Builds the figure for the peak load relative to the fair share, with its previous value if
/// given.
fn peak(label: &str, before: Option<&Imbalance>, now: &Imbalance) -> Figure {
    let now = factor(now.max_over_mean);
    let value = match before {
        Some(before) => text::from_to(&factor(before.max_over_mean), &now),
        None => now,
    };
    figure(label, value, text::PEAK_NOTE)
}

fn figure(label: &str, value: String, note: &str) -> Figure {
    Figure {
        label: label.to_owned(),
        value,
        note: note.to_owned(),
    }
}
