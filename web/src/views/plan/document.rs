//! The tables, notes and downloads that every answer has.

use std::rc::Rc;

use ringlab_plan::plan::{self, Contender, Document, Report};
use yew::prelude::*;

use super::migration::has_replicas;
use super::planner::use_planner;
use crate::format::numbers::count;
use crate::ui::download::download;
use crate::ui::widgets::Table;
use crate::wire::plan::{Answer, Finding, ListFormat, Task};

/// The most rows of a table on the page and in the report. CSV and JSON have all.
const ROWS_MAX: usize = 100;

fn document(finding: &Finding) -> Document {
    match finding {
        Finding::Migration(result, _) => result.document(),
        Finding::Failures(result) => result.document(),
        Finding::Balance(result) => result.document(),
        Finding::Comparison(result, _) => result.document(),
    }
}

/// Says so in the headings of the nodes' table if it counts every replica. Elsewhere on the page, a
/// node's keys are those for which it is the primary.
fn name_copies(finding: &Finding, tables: &mut [plan::Table]) {
    let has_replicas = match finding {
        Finding::Migration(plan, _) => has_replicas(&plan.nodes, &plan.input),
        Finding::Balance(balance) => has_replicas(&balance.nodes, &balance.input),
        Finding::Failures(_) | Finding::Comparison(..) => false,
    };
    let tables = tables.iter_mut().filter(|table| table.id == "nodes");
    for heading in tables
        .flat_map(|table| &mut table.columns)
        .filter(|_| has_replicas)
    {
        *heading = heading.replace("Keys", "Copies");
    }
}

fn json(finding: &Finding) -> String {
    let json = match finding {
        Finding::Migration(result, _) => serde_json::to_string_pretty(result),
        Finding::Failures(result) => serde_json::to_string_pretty(result),
        Finding::Balance(result) => serde_json::to_string_pretty(result),
        Finding::Comparison(result, _) => serde_json::to_string_pretty(result),
    };
    json.expect("results are plain data") + "\n"
}

/// Returns the line that names the answer's placement.
pub(super) fn inputs(finding: &Finding) -> String {
    document(finding).inputs.join(". ")
}

pub(super) fn view(answer: &Rc<Answer>) -> Html {
    let Document {
        title,
        mut tables,
        mut notes,
        details,
        ..
    } = document(&answer.finding);
    name_copies(&answer.finding, &mut tables);
    if let Finding::Comparison(comparison, _) = &answer.finding {
        // The pictures and the chart have the figures of this table, which leaves its caveats.
        tables.retain(|table| table.id != "algorithms");
        let caveat = |row: &Contender| Some(format!("{}: {}.", row.label(), row.note.as_ref()?));
        notes.splice(..0, comparison.contenders.iter().filter_map(caveat));
    }
    let stem = title.to_lowercase().replace(' ', "-");
    let export = |label: &str,
                  extension: &str,
                  mime: &'static str,
                  render: fn(&Finding) -> String| {
        let (answer, name) = (answer.clone(), format!("{stem}.{extension}"));
        html! { <button class="button small" onclick={move |_| download(&name, mime, render(&answer.finding).as_bytes())}>{ label }</button> }
    };
    let is_comparison = matches!(answer.finding, Finding::Comparison(..));
    let filled = tables.into_iter().filter(|table| !table.rows.is_empty());
    html! {
        <>
            <div class="row plan-exports" role="group" aria-label="Download">
                <span class="field-label">{ "Download" }</span>
                { export("Report", "md", "text/markdown", |finding| document(finding).markdown(ROWS_MAX)) }
                { export("CSV", "csv", "text/csv", |finding| document(finding).csv()) }
                { export("JSON", "json", "application/json", json) }
                if matches!(&answer.finding, Finding::Migration(plan, _) if plan.has_change && !plan.input.is_hash_space) { <MoveLists /> }
            </div>
            <div class="plan-tables">{ for filled.enumerate().map(|(index, data)| table(data, index == 0 && !is_comparison)) }</div>
            <ul class="plan-notes" aria-label="Notes">
                for note in details.iter().chain(&notes) { <li>{ note }</li> }
            </ul>
        </>
    }
}

#[component]
fn MoveLists() -> Html {
    let run = use_planner().run;
    html! {
        for (format, name) in [(ListFormat::Csv, "CSV"), (ListFormat::JsonLines, "JSON Lines")] {
            <button class="button small" onclick={run.reform(move |_| Some(Task::ListMoves(format)))}>{ format!("Keys to migrate ({name})") }</button>
        }
    }
}

fn table(table: plan::Table, is_first: bool) -> Html {
    let classes: Vec<_> = (0..table.columns.len())
        .map(|column| {
            if table.is_numeric(column) {
                "number"
            } else {
                "text"
            }
        })
        .collect();
    let rows = count(table.rows.len() as u64);
    let size = if table.rows.len() > ROWS_MAX {
        format!("first {ROWS_MAX} of {rows}")
    } else {
        rows
    };
    let table = Rc::new(table);
    let saved = table.clone();
    let save = move |_| {
        download(
            &format!("{}.csv", saved.id),
            "text/csv",
            saved.csv().as_bytes(),
        )
    };
    html! {
        <details key={table.title.clone()} open={is_first || table.id == "slots"}>
            <summary>{ &table.title }{ " " }<span class="badge">{ size }</span></summary>
            <Table label={table.title.clone()}>
                <thead><tr>for (name, class) in table.columns.iter().zip(&classes) { <th class={*class}>{ name }</th> }</tr></thead>
                <tbody>
                    for row in table.rows.iter().take(ROWS_MAX) {
                        <tr>for (cell, class) in row.iter().zip(&classes) { <td class={*class}>{ cell.to_string() }</td> }</tr>
                    }
                </tbody>
            </Table>
            <button class="button quiet small" onclick={save}>{ "Download this table" }</button>
        </details>
    }
}
