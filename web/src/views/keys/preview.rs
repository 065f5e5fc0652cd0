//! The first rows of the user's file, with controls that choose how it is read.

use ringlab_sim::internal::dataset::reader::{Options, Report, Role, Syntax};
use yew::prelude::*;

use super::Props;
use crate::format::numbers::parse_integer;
use crate::hooks::{use_channel, use_shared};
use crate::ui::widgets::{Notice, Select, Table};
use crate::views::field::Field;
use crate::wire::LoadOutcome;
use crate::wire::keys::{KeysChannel, KeysRequest, Reading, Remedy};

/// Picks out one of the options.
type Slot<T> = fn(&mut Options) -> &mut T;

#[component]
pub(super) fn Preview(Props { id }: &Props) -> Html {
    let (shared, reading) = (use_shared(), use_state_eq(|| None));
    let setter = reading.setter();
    let sender = use_channel::<KeysChannel>(move |reading| setter.set(reading));
    // Undo changes the keys without a load.
    let keys = shared.spec.as_ref().map(|spec| spec.keys.clone());
    use_effect_with((shared.load_count, keys, sender.clone()), |(.., sender)| {
        sender.send(&KeysRequest::Describe)
    });
    let Some(Reading {
        label,
        options,
        report,
        remedies,
    }) = &*reading
    else {
        return Html::default();
    };
    let reading = reading.clone();
    let form = Form {
        options,
        report,
        reread: Callback::from(move |options: Options| {
            sender.send(&KeysRequest::Reread(options.clone()));
            // A second correction, made while the file is being read, must keep this one.
            reading.set((*reading).clone().map(|it| Reading { options, ..it }));
        }),
    };
    let mut automatic = Options::default();
    automatic.hashed.clone_from(&options.hashed);
    let has_overrides = *options != automatic;
    let has_failed = matches!(shared.report.as_deref(), Some(LoadOutcome::Failed { .. }));
    html! {
        <div class="stack preview">
            if !report.columns.is_empty() { { first_rows(label, report) } }
            if has_failed && !remedies.is_empty() { { form.ask(remedies) } }
            if !report.columns.is_empty() {
                { form.header() }
                { form.column("Key column", Role::Key, |options| &mut options.key_column) }
                { form.column("Requests column", Role::Requests, |options| &mut options.requests_column) }
                { form.column("Bytes column", Role::Bytes, |options| &mut options.bytes_column) }
            }
            for note in &report.notes { <p class="muted small">{ note }</p> }
            <details open={has_failed && remedies.is_empty() || has_overrides}>
                <summary>{ "Format options" }</summary>
                { form.format(id) }
            </details>
        </div>
    }
}

fn first_rows(label: &str, report: &Report) -> Html {
    let class = |column: usize| {
        report
            .columns
            .get(column)
            .and_then(|column| column.role)
            .map(|_| "used")
    };
    html! {
        <Table label={format!("First rows of {label}")}>
            <thead><tr>for (index, column) in report.columns.iter().enumerate() { <th class={class(index)}>{ &column.name }</th> }</tr></thead>
            <tbody>
                for row in &report.preview {
                    <tr>for (index, cell) in row.iter().enumerate() { <td class={class(index)}>{ cell }</td> }</tr>
                }
            </tbody>
        </Table>
    }
}

/// Controls that each read the file again with one option changed.
struct Form<'a> {
    options: &'a Options,
    report: &'a Report,
    reread: Callback<Options>,
}

impl Form<'_> {
    fn ask(&self, remedies: &[Remedy]) -> Html {
        let choice = |remedy: &Remedy| {
            let options = remedy.options.clone();
            html! {
                <li>
                    <button class="button" onclick={self.reread.reform(move |_| options.clone())}>{ &remedy.label }</button>
                    <bdi class="muted small" translate="no">{ &remedy.first_rows }</bdi>
                </li>
            }
        };
        html! {
            <Notice>
                { "How should it be read?" }
                <ul class="readings">{ for remedies.iter().map(choice) }</ul>
            </Notice>
        }
    }

    /// Returns whether the reader got as far as giving the columns their roles.
    fn is_settled(&self) -> bool {
        self.report.columns.iter().any(|it| it.role.is_some())
    }

    fn header(&self) -> Html {
        let found = self.report.header_line.map(|_| "yes");
        let found = found.or(self.is_settled().then_some("no"));
        self.detected(
            "Header",
            |options| &mut options.header,
            found,
            [(true, "Yes"), (false, "No")],
        )
    }

    fn column(&self, label: &'static str, role: Role, slot: Slot<Option<String>>) -> Html {
        let columns = &self.report.columns;
        let found = columns
            .iter()
            .find(|column| column.role == Some(role))
            .map(|column| column.name.as_str())
            .or(self.is_settled().then_some("none"));
        let mut choices: Vec<_> = columns
            .iter()
            .zip(1..)
            .map(|(column, number)| (format!("{number}"), column.name.as_str()))
            .collect();
        if role != Role::Key {
            choices.push(("none".to_owned(), "None"));
        }
        self.detected(label, slot, found, choices)
    }

    fn format(&self, id: &str) -> Html {
        let (set_encoding, set_skip) = (
            self.setter(|options| &mut options.encoding),
            self.setter(|options| &mut options.skip_lines),
        );
        let given = |text: String| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let on_encoding = Callback::from(move |text| {
            set_encoding.emit(given(text));
            Ok(())
        });
        let on_skip = Callback::from(move |text| {
            set_skip.emit(
                given(text)
                    .map(|text| parse_integer(&text, 0, 1_000_000))
                    .transpose()?,
            );
            Ok(())
        });
        let formats = Syntax::ALL.iter().map(|&syntax| (syntax, syntax.name()));
        html! {
            <div class="stack">
                { self.detected("Format", |options| &mut options.format, self.report.format.map(Syntax::name), formats) }
                { self.detected("Decimal mark", |options| &mut options.decimal, None, [('.', "Point: 1,234.5"), (',', "Comma: 1.234,5")]) }
                { self.detected("Trim keys", |options| &mut options.trim_keys, None, [(true, "Yes"), (false, "No")]) }
                { self.detected("Keep totals", |options| &mut options.keep_totals, None, [(false, "No"), (true, "Yes, as keys")]) }
                { self.select("Keep floats", |options| &mut options.keep_floats, [(false, "No"), (true, "Yes, as keys")]) }
                <Field id={format!("{id}-encoding")} class="inline" label="Encoding" on_commit={on_encoding}
                    value={self.options.encoding.as_ref().unwrap_or(&self.report.encoding).clone()} />
                <Field id={format!("{id}-skip")} class="inline" label="Skip lines" is_number=true on_commit={on_skip}
                    value={self.options.skip_lines.map(|lines| lines.to_string()).unwrap_or_default()} />
            </div>
        }
    }

    /// Renders an option whose first choice leaves it to the reader, which `found` something.
    fn detected<'a, T: Clone + PartialEq + 'static>(
        &self,
        label: &'static str,
        slot: Slot<Option<T>>,
        found: Option<&str>,
        choices: impl IntoIterator<Item = (T, &'a str)>,
    ) -> Html {
        let found = found.filter(|_| slot(&mut self.options.clone()).is_none());
        let automatic = found.map_or_else(|| "Auto".to_owned(), |found| format!("Auto: {found}"));
        let choices = choices.into_iter().map(|(value, name)| (Some(value), name));
        self.select(
            label,
            slot,
            std::iter::once((None, automatic.as_str())).chain(choices),
        )
    }

    fn select<'a, T: Clone + PartialEq + 'static>(
        &self,
        label: &'static str,
        slot: Slot<T>,
        choices: impl IntoIterator<Item = (T, &'a str)>,
    ) -> Html {
        let (values, names): (Vec<T>, Vec<&str>) = choices.into_iter().unzip();
        let chosen = slot(&mut self.options.clone()).clone();
        let value = values
            .iter()
            .position(|value| *value == chosen)
            .unwrap_or(0);
        let options: Vec<_> = names
            .into_iter()
            .map(|name| AttrValue::from(name.to_owned()))
            .enumerate()
            .collect();
        let on_change = self
            .setter(slot)
            .reform(move |index: usize| values[index].clone());
        html! { <label class="option">{ label }<Select<usize> {label} {options} {value} {on_change} /></label> }
    }

    fn setter<T: 'static>(&self, slot: Slot<T>) -> Callback<T> {
        let (options, format) = (self.options.clone(), self.options.format);
        self.reread.reform(move |value| {
            let mut options = options.clone();
            *slot(&mut options) = value;
            if options.format != format {
                // Another format has other columns.
                (
                    options.key_column,
                    options.requests_column,
                    options.bytes_column,
                ) = (None, None, None);
            }
            options
        })
    }
}
