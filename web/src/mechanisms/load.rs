//! Draws each node's share of the requests beside its share of the keys.

use std::cmp::Reverse;

use ringlab_core::internal::sorted;
use ringlab_core::ring::NodeId;
use ringlab_sim::internal::engine::protocol::NodeTable;
use ringlab_sim::internal::lab::protocol::{Frame, Skew};
use yew::prelude::*;

use super::caption;
use crate::charts::Colour;
use crate::engine::nodes::present;
use crate::format::numbers::{percent, ratio};
use crate::format::text::{brief, plural};

const ROWS_MAX: usize = 6;

pub(super) fn draw(table: &NodeTable, frame: &Frame, selected: Option<NodeId>) -> Html {
    let served = &frame.served;
    let (holders, hot_share, hot) = match (&frame.hot_key, frame.workload.skew) {
        (Some((key, replicas)), Skew::HotKey(percent)) => (
            &replicas[..],
            ratio(percent.into(), 100 * replicas.len() as u64),
            format!(
                " Hatched: the hot key “{}”, which gets {percent}% of the requests.",
                brief(key)
            ),
        ),
        _ => (&[][..], 0.0, String::new()),
    };
    let requests = |node| served.iter().find(|it| it.0 == node).map_or(0, |it| it.1);
    let mut rows: Vec<_> = present(table)
        .map(|row| (row, [row.held.keys, requests(row.id)]))
        .collect();
    let totals = [0, 1].map(|side| rows.iter().map(|(_, counts)| counts[side]).sum::<u64>());
    let shares = |counts: [u64; 2]| [0, 1].map(|side| ratio(counts[side], totals[side]));
    let which = if rows.len() > ROWS_MAX {
        " Only the busiest nodes, and a selected one, are listed."
    } else {
        ""
    };
    sorted::sort_by_key(&mut rows, |(row, [_, requests])| {
        (Some(row.id) != selected, Reverse(*requests))
    });
    rows.truncate(ROWS_MAX);
    sorted::sort_by_key(&mut rows, |(row, _)| row.id);
    let largest = rows
        .iter()
        .flat_map(|row| shares(row.1))
        .fold(f64::EPSILON, f64::max);
    html! {
        <>
            <table class="load">
                <thead>
                    <tr>
                        <th scope="col">{ "Node" }</th>
                        <th scope="col">{ "Keys held" }</th>
                        <th scope="col">{ "Requests received" }</th>
                    </tr>
                </thead>
                <tbody>
                    for (row, counts) in rows {
                        <tr style={format!("--fill: {}", Colour::Node(row.id).css())}>
                            <th scope="row" translate="no">{ row.name.as_str() }</th>
                            for (share, hot) in shares(counts).into_iter().zip([0.0, hot_share * f64::from(holders.contains(&row.id))]) {
                                <td style={format!("--part: {:.3}; --hot: {:.3}", share / largest, hot.min(share) / largest)}>{ percent(share) }</td>
                            }
                        </tr>
                    }
                </tbody>
            </table>
            { caption(&format!("Shares of {} and {}.{hot}{which}", plural(totals[0], "copy", "copies"), plural(totals[1], "request", "requests"))) }
        </>
    }
}
