//! Takes a list of links, and shows the worker's verdict on each as a table and as a CSV file.

mod layout;
mod roster;
mod totals;

use std::rc::Rc;

use gloo::utils::document;
use ringlab_plan::internal::format::csv_field;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::spawn_local;
use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use self::layout::Layout;
use self::roster::own_text;
use self::totals::{Owner, Total, Totals};
use crate::curriculum::attempt::Status;
use crate::format::numbers::ratio;
use crate::hooks::{first_file, use_channel};
use crate::ui::dom::{focus, url_for};
use crate::ui::download::download;
use crate::ui::session::{self, use_saved_text};
use crate::ui::widgets::{Card, Notice, Table, Tone};
use crate::views::plan::read_text;
use crate::wire::marking::{LINKS_MAX, Mark, Marking as Reply, MarkingChannel};

/// The element id of the text area where the teacher pastes links, and the name under which its
/// text is saved for a reload.
const PASTED: &str = "homework";
/// The name under which the teacher's [`Layout`] is saved. If one is saved, a reload marks again.
const MARKED: &str = "homework-layout";
/// The columns that follow those of the pasted rows.
const HEADINGS: [&str; 6] = [
    "Name in the link",
    "Challenge",
    "Verdict",
    "Actions",
    "Reason",
    "Link",
];

#[derive(Clone, Default)]
struct Sheet {
    /// The number of the request that the rows answer.
    id: u32,
    is_running: bool,
    expected: usize,
    layout: Layout,
    rows: Vec<Rc<Mark>>,
    refusal: Option<String>,
}

enum Update {
    Start(u32, Layout),
    Stop,
    Header(Option<bool>),
    Columns(Option<Vec<usize>>),
    Reply(u32, Reply),
}

impl Reducible for Sheet {
    type Action = Update;

    fn reduce(mut self: Rc<Self>, update: Update) -> Rc<Self> {
        let sheet = Rc::make_mut(&mut self);
        match update {
            Update::Start(id, layout) => {
                *sheet = Self {
                    id,
                    layout,
                    is_running: true,
                    ..Self::default()
                }
            }
            Update::Stop => sheet.is_running = false,
            Update::Header(has_header) => sheet.layout.has_header = has_header,
            Update::Columns(columns) => sheet.layout.columns = columns,
            Update::Reply(id, _) if id != sheet.id || !sheet.is_running => {}
            Update::Reply(_, Reply::Refused(reason)) => {
                (sheet.refusal, sheet.is_running) = (Some(reason), false)
            }
            Update::Reply(_, Reply::Started(rows)) => sheet.expected = rows,
            Update::Reply(_, Reply::Row(mark)) => {
                // Nothing tells which of two equal runs is the copy.
                let is_original = |row: &&mut Rc<Mark>| {
                    Some(row.line) == mark.same_as && row.challenge == mark.challenge
                };
                if let Some(original) = sheet.rows.iter_mut().find(is_original) {
                    Rc::make_mut(original).same_as.get_or_insert(mark.line);
                }
                sheet.rows.push(Rc::new(mark));
                sheet.is_running = sheet.rows.len() < sheet.expected;
            }
        }
        self
    }
}

#[component]
pub(super) fn Marking() -> Html {
    let (sheet, links) = (use_reducer(Sheet::default), use_node_ref());
    let oninput = use_saved_text(PASTED.to_owned(), &links);
    let unread = use_state_eq(|| None);
    let ondrop = take_file(unread.setter());
    let updates = sheet.dispatcher();
    let worker = use_channel::<MarkingChannel>(move |(id, reply)| {
        updates.dispatch(Update::Reply(id, reply))
    });
    // With a layout this starts the marking, and without one it stops it.
    let ask = {
        let (sheet, links) = (sheet.clone(), links.clone());
        Callback::from(move |layout: Option<Layout>| {
            let id = sheet.id + 1;
            let text = layout.as_ref().and(links.cast::<HtmlTextAreaElement>());
            sheet.dispatch(layout.map_or(Update::Stop, |layout| Update::Start(id, layout)));
            worker.send(&(id, text.map(|area| area.value())));
        })
    };
    let resume = ask.clone();
    use_effect_with((), move |()| {
        if let Some(layout @ Some(_)) = session::get_value(MARKED) {
            resume.emit(layout);
        }
    });
    if sheet.id > 0 {
        let is_stopped = !sheet.is_running && sheet.rows.len() < sheet.expected;
        session::set_value(MARKED, &(!is_stopped).then_some(&sheet.layout));
    }
    let is_done = !sheet.is_running && !sheet.rows.is_empty();
    // Whose name a link has depends on the whole class.
    let layout = is_done.then(|| sheet.layout.settled(&sheet.rows));
    let layout = layout.unwrap_or_default();
    let (header, rows) = sheet
        .rows
        .split_at((layout.has_header == Some(true)).into());
    let header = header.first().map_or(&[][..], |row| &row.cells);
    let naming = layout.has_header.and(layout.columns.clone());
    let totals = naming.map(|columns| Totals::of(columns, rows));
    let totals = totals.as_ref();
    let save = totals.map(|totals| {
        let csv = csv(header, rows, totals, &url_for(""));
        move |_| download("ringlab-marks.csv", "text/csv", csv.as_bytes())
    });
    let updates = sheet.dispatcher();
    let choose = Callback::from(move |update| updates.dispatch(update));
    let columns = Rc::new(pasted_columns(rows));
    let owner = |index: usize| totals.and_then(|it| it.owners[index]);
    html! {
        <div {ondrop}><Card title="Mark homework">
            <p class="muted">
                { format!("A student types their name into a challenge, which gives them a variant of their own, and hands in what Copy my solutions gives. Paste up to {LINKS_MAX} links here. Each is replayed and judged in this browser. Beside a student’s name or number, a link counts only if it has that too.") }
            </p>
            <textarea id={PASTED} ref={&links} class="input pasted" rows="5" spellcheck="false" aria-label="Links to mark" {oninput}
                placeholder="Links, or rows from a spreadsheet or a CSV file. The other columns are kept." />
            <div class="row">
                <button class="button" onclick={ask.reform(|_| Some(Layout::default()))}>{ "Mark links" }</button>
                <button class="button" aria-disabled={(!sheet.is_running).to_string()} onclick={ask.reform(|_| None)}>{ "Stop" }</button>
                <button class="button" aria-disabled={totals.is_none().to_string()} onclick={save}>{ "Download CSV" }</button>
                <span role="status">{ tally(&sheet, rows, totals) }</span>
                if sheet.is_running {
                    <progress class="progress" max="1" value={ratio(sheet.rows.len() as u64, sheet.expected as u64).to_string()} aria-label="Marking" />
                }
            </div>
            if let Some(refusal) = unread.as_ref().or(sheet.refusal.as_ref()) { <Notice tone={Tone::Bad}>{ refusal }</Notice> }
            if is_done { { layout.view(&sheet.rows, &choose) } }
            if let Some(totals) = totals { { totals_table(totals) } }
            if !sheet.rows.is_empty() {
                <Table label="Verdicts">
                    <thead><tr>for heading in headings(header, &columns) { <th>{ heading }</th> }</tr></thead>
                    <tbody>{ for rows.iter().enumerate().map(|(index, mark)| html! { <Row key={index} {mark} owner={owner(index)} columns={&columns} /> }) }</tbody>
                </Table>
            }
        </Card></div>
    }
}

/// Appends spreadsheet rows to the text area of *Mark homework*, and focuses that area.
/// Does nothing if the Learn view, which contains it, has not been rendered.
pub(crate) fn add_rows(rows: &str) {
    if let Some(area) = document().get_element_by_id(PASTED) {
        let area: HtmlTextAreaElement = area.unchecked_into();
        let text = format!("{}\n{rows}", area.value().trim_end_matches('\n'));
        area.set_value(text.trim_start_matches('\n'));
        session::set(PASTED, Some(&area.value()));
        focus(PASTED);
    }
}

/// Returns a drop handler that appends the file's text to the text area of *Mark homework*, or
/// sets `error` if the file cannot be read.
fn take_file(error: UseStateSetter<Option<String>>) -> Callback<DragEvent> {
    Callback::from(move |event: DragEvent| {
        let Some(file) = first_file(&event) else {
            return;
        };
        event.prevent_default();
        let error = error.clone();
        spawn_local(async move {
            let cause = read_text(&file).await.map(|rows| add_rows(&rows)).err();
            error.set(cause.map(|cause| format!("{} was not opened: {cause}.", file.name())));
        });
    })
}

fn totals_table(totals: &Totals) -> Html {
    let remarks = |total: &Total| {
        let shared =
            (total.shared > 0).then(|| format!(", with {} handed in more than once", total.shared));
        let foreign = (total.foreign > 0).then(|| {
            format!(
                " ({} without the student’s name not counted)",
                total.foreign
            )
        });
        String::from_iter(shared.into_iter().chain(foreign))
    };
    html! {
        <Table label="Totals">
            <thead><tr><th>{ "Student" }</th><th>{ "Challenges solved" }</th></tr></thead>
            <tbody>
                for total in &totals.students {
                    <tr>
                        <td><bdi class="student" translate="no">{ &total.student.label }</bdi></td>
                        <td class="mark-total">{ total.solved.len() }{ remarks(total) }</td>
                    </tr>
                }
            </tbody>
        </Table>
    }
}

/// Counts the rows whose verdict is “Solved”, so not a solution under another name.
fn tally(sheet: &Sheet, rows: &[Rc<Mark>], totals: Option<&Totals>) -> String {
    let (done, all) = (rows.len(), sheet.expected + rows.len() - sheet.rows.len());
    let foreign: usize = totals.map_or(0, |it| it.students.iter().map(|it| it.foreign).sum());
    let is_solved = |row: &&Rc<Mark>| row.status == Some(Status::Solved);
    let solved = rows.iter().filter(is_solved).count() - foreign;
    match all {
        0 => String::new(),
        _ if sheet.is_running => format!("Marking: {done} of {all}."),
        _ if totals.is_none() && done > 0 => {
            "For the totals, say below how to read your rows.".to_owned()
        }
        _ if done < all => format!("Stopped after {done} of {all}, with {solved} solved."),
        _ => format!("{solved} of {all} solved."),
    }
}

fn verdict(mark: &Mark, owner: Option<Owner>) -> (String, Tone) {
    let is_foreign = owner.is_some_and(|it| !it.is_signed);
    let (word, tone) = match mark.status {
        Some(Status::Solved) if is_foreign && mark.name.is_empty() => {
            ("Not counted: no name", Tone::Warn)
        }
        Some(Status::Solved) if is_foreign => ("Not counted: another name", Tone::Bad),
        Some(Status::Solved) => ("Solved", Tone::Good),
        Some(Status::Open) => ("Not solved", Tone::Neutral),
        Some(Status::Failed) => ("Failed", Tone::Bad),
        None => ("Not judged", Tone::Warn),
    };
    match mark.same_as.filter(|_| tone == Tone::Good) {
        Some(line) => (format!("{word}: same run as line {line}"), Tone::Warn),
        None => (word.to_owned(), tone),
    }
}

fn cell(mark: &Mark, column: usize) -> &str {
    mark.cells.get(column).map_or("", String::as_str)
}

/// Returns the pasted columns that hold more than links and their titles.
fn pasted_columns(rows: &[Rc<Mark>]) -> Vec<usize> {
    let columns = rows.iter().map(|row| row.cells.len()).max().unwrap_or(0);
    (0..columns)
        .filter(|&column| rows.iter().any(|row| !own_text(row, column).is_empty()))
        .collect()
}

fn headings(header: &[String], columns: &[usize]) -> Vec<String> {
    let pasted = columns.iter().map(|&column| match header.get(column) {
        Some(title) if !title.is_empty() => title.clone(),
        _ => format!("Column {}", column + 1),
    });
    ["Line".to_owned()]
        .into_iter()
        .chain(pasted)
        .chain(HEADINGS.map(str::to_owned))
        .collect()
}

fn actions(mark: &Mark) -> String {
    (mark.actions).map_or_else(String::new, |(used, budget)| format!("{used} of {budget}"))
}

#[derive(PartialEq, Properties)]
struct RowProps {
    mark: Rc<Mark>,
    owner: Option<Owner>,
    columns: Rc<Vec<usize>>,
}

#[component]
fn Row(
    RowProps {
        mark,
        owner,
        columns,
    }: &RowProps,
) -> Html {
    let (word, tone) = verdict(mark, *owner);
    html! {
        <tr>
            <td>{ mark.line }</td>
            for &column in columns.iter() {
                <td><bdi class="student" translate="no">{ cell(mark, column) }</bdi></td>
            }
            <td><bdi class="student" translate="no">{ &mark.name }</bdi></td>
            <td>{ &mark.challenge }</td>
            <td><span class={classes!("badge", tone.class())}>{ word }</span></td>
            <td>{ actions(mark) }</td>
            <td class="mark-reason">{ &mark.reason }</td>
            <td>
                if let Some(fragment) = &mark.fragment {
                    <a href={format!("#{fragment}")} target="_blank" aria-label={format!("Open the run of line {}", mark.line)}>{ "Open" }</a>
                }
            </td>
        </tr>
    }
}

/// `page` is the URL to which a link's fragment is added.
fn csv(header: &[String], rows: &[Rc<Mark>], totals: &Totals, page: &str) -> String {
    let columns = pasted_columns(rows);
    let fields =
        |cells: &[String]| Vec::from_iter(cells.iter().map(|cell| csv_field(cell))).join(",");
    // Without the byte order mark, Excel misreads names that are not ASCII.
    let mut csv = format!(
        "\u{feff}{},Student's total\r\n",
        fields(&headings(header, &columns))
    );
    for (mark, &owner) in rows.iter().zip(&totals.owners) {
        let mut line = vec![mark.line.to_string()];
        line.extend(columns.iter().map(|column| match cell(mark, *column) {
            name if totals.columns.contains(column) => csv_field(&as_text(name)),
            other => teachers_field(other),
        }));
        let link = mark
            .fragment
            .as_ref()
            .map(|fragment| format!("{page}{fragment}"));
        let total = owner.map(|it| totals.students[it.student].solved.len().to_string());
        line.push(fields(&[
            as_text(&mark.name),
            mark.challenge.clone(),
            verdict(mark, owner).0,
            actions(mark),
            mark.reason.clone(),
            link.unwrap_or_default(),
            total.unwrap_or_default(),
        ]));
        csv += &(line.join(",") + "\r\n");
    }
    csv
}

/// Writes a cell so that a spreadsheet reads the teacher's numbers and dates as such, but evaluates
/// nothing, and takes no digit from an identifier such as `00123`.
fn teachers_field(cell: &str) -> String {
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    match cell.strip_prefix('-') {
        Some(number) if number.splitn(2, ['.', ',']).all(is_digits) => format!("\"{cell}\""),
        _ if is_digits(cell) => as_text(cell),
        _ => csv_field(cell),
    }
}

/// Puts an apostrophe before a name that a spreadsheet would turn into another number or a date.
fn as_text(name: &str) -> String {
    let survives = name.len() < 12
        && name
            .parse::<u64>()
            .is_ok_and(|number| number.to_string() == name);
    let is_numeric = name.starts_with(|first: char| first.is_ascii_digit() || first == '.');
    format!("{}{name}", if is_numeric && !survives { "'" } else { "" })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn csv_of(rows: &[Rc<Mark>]) -> String {
        csv(&[], rows, &Totals::of(vec![0], rows), "")
    }

    #[test]
    fn names_stay_text_in_a_spreadsheet() {
        let names = ["=1+1", "00123", "4711", "1-2", "Li, \"Ada\""];
        let rows = names.map(|name| Mark {
            name: name.to_owned(),
            ..Mark::default()
        });
        let expected = ["'=1+1", "'00123", "4711", "'1-2", "\"Li, \"\"Ada\"\"\""];
        assert!(
            csv_of(&rows.map(Rc::new))
                .lines()
                .skip(1)
                .eq(expected.map(|name| format!("0,{name},,Not judged,,,,0")))
        );
    }

    #[test]
    fn the_teachers_numbers_and_dates_do_not() {
        let cells = ["1-2", "7.5", "2026-11-03", "-0,5", "00123", "-1+A1", "=A1"];
        let row = Mark {
            cells: cells.map(str::to_owned).into(),
            name: "1-2".to_owned(),
            ..Mark::default()
        };
        let csv = csv_of(&[Rc::new(row)]);
        assert!(
            csv.contains("\n0,'1-2,7.5,2026-11-03,\"-0,5\",'00123,'-1+A1,'=A1,'1-2,"),
            "{csv}"
        );
    }
}
