//! Shows the values of one key, and edits or deletes them.

use std::rc::Rc;

use web_sys::HtmlTextAreaElement;
use yew::prelude::*;

use super::api::{Api, Error};
use super::entry::{Entry, Lifetime, Value};
use super::form::{ConfirmButton, Input, Revealed, submit, use_task, value_of};
use crate::format::numbers::bytes;
use crate::ui::widgets::Segments;

const PREVIEW_CHARS: usize = 2_000;
const NEW_CONTENT_TYPE: &str = "text/plain; charset=utf-8";

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub api: Api,
    pub entry: Rc<Entry>,
    /// The key as text.
    pub label: AttrValue,
    /// The nodes that serve the key, if they are known.
    pub replicas: Option<Vec<String>>,
    /// What the write before `entry` was read did, or nothing.
    pub news: &'static str,
    /// Called after a write, with a sentence that says what it did.
    pub on_written: Callback<&'static str>,
}

#[derive(Clone, Copy, PartialEq)]
enum Format {
    Text,
    Json,
    Bytes,
}

/// Writes a value, or with `None` deletes the key. An error is only shown.
type OnWrite = Callback<Result<Option<Value>, Error>>;

#[component]
pub(super) fn Editor(props: &Props) -> Html {
    let task = use_task(&props.api);
    let (format, is_deleting) = (use_state(|| Format::Text), use_state(|| false));
    let on_write: OnWrite = {
        let (api, entry, on_written) = (
            props.api.clone(),
            props.entry.clone(),
            props.on_written.clone(),
        );
        let task = task.clone();
        Callback::from(move |value: Result<Option<Value>, Error>| {
            let (api, entry, on_written) = (api.clone(), entry.clone(), on_written.clone());
            task.run(async move {
                let value = value?;
                let done = if value.is_some() {
                    "Stored."
                } else {
                    "Deleted."
                };
                entry
                    .write(&api, value)
                    .await
                    .map(|()| on_written.emit(done))
            });
        })
    };
    let values = &props.entry.values();
    let formats = [
        (Format::Text, "Text"),
        (Format::Json, "JSON"),
        (Format::Bytes, "Bytes"),
    ];
    let options = formats
        .map(|(format, label)| (format, label.into()))
        .to_vec();
    let on_format = format.setter();
    let keep = |value: &Value| {
        let value = value.clone();
        on_write.reform(move |_| Ok(Some(value.clone())))
    };
    let deleting = is_deleting.setter();
    let set_deleting = Callback::from(move |is_on| deleting.set(is_on));
    html! {
        <div class="stack">
            <p class="live-problem">
                <strong translate="no">{ &props.label }</strong>{ " " }
                <span role="status">{ if task.is_idle() { props.news } else { "" } }</span>
            </p>
            if let Some(replicas) = &props.replicas {
                <p class="muted small">{ format!("Replicas: {}", replicas.join(", ")) }</p>
            }
            if values.is_empty() {
                <p>{ "This key has no value." }</p>
            } else {
                <Segments<Format> label="Show as" {options} value={*format} on_change={move |format| on_format.set(format)} />
            }
            if values.len() > 1 {
                <p>{ format!("{} concurrent values. Keeping one discards the others.", values.len()) }</p>
            }
            for value in values {
                <p class="muted small">{ describe(value) }</p>
                <pre class="live-value">{ preview(&value.bytes, *format) }</pre>
                if values.len() > 1 {
                    <div><button class="button small" onclick={keep(value)}>{ "Keep this value" }</button></div>
                }
            }
            if values.len() <= 1 {
                <Form current={values.first().cloned()} on_write={&on_write} />
            }
            <div aria-live="polite">{ task.view(|()| Html::default()) }</div>
            // The confirmation takes neither the place nor the focus of this button.
            if !values.is_empty() {
                <div><button class="button" aria-expanded={is_deleting.to_string()} onclick={set_deleting.reform(|_| true)}>{ "Delete" }</button></div>
            }
            if *is_deleting {
                <Revealed>
                    <div class="row">
                        <button class="button" onclick={set_deleting.reform(|_| false)}>{ "Keep the key" }</button>
                        <ConfirmButton label="Delete it for good" onclick={on_write.reform(|_| Ok(None))} />
                    </div>
                </Revealed>
            }
        </div>
    }
}

#[derive(PartialEq, Properties)]
struct FormProps {
    current: Option<Value>,
    on_write: OnWrite,
}

/// Edits a value's text and lifetime. Whatever the user leaves alone is kept.
#[component]
fn Form(FormProps { current, on_write }: &FormProps) -> Html {
    let (text, lifetime) = (use_node_ref(), use_node_ref());
    let current = current.clone().unwrap_or_else(|| Value {
        bytes: Vec::new(),
        content_type: NEW_CONTENT_TYPE.to_owned(),
        lifetime: Lifetime::Unlimited,
    });
    let editable = current.editable_text().map(str::to_owned);
    let is_editable = editable.is_some();
    // Setting the text on every render would undo the user's typing.
    use_effect_with((text.clone(), editable), |(text, editable)| {
        if let Some((field, text)) = text.cast::<HtmlTextAreaElement>().zip(editable.as_ref()) {
            field.set_value(text);
        }
    });
    let onsubmit = submit({
        let (text, lifetime, on_write) = (text.clone(), lifetime.clone(), on_write.clone());
        move || {
            let mut value = current.clone();
            if let Some(field) = text.cast::<HtmlTextAreaElement>() {
                value.bytes = field.value().into_bytes();
            }
            let lifetime = parse_lifetime(value_of(&lifetime).trim(), value.lifetime);
            on_write.emit(lifetime.map(|lifetime| Some(Value { lifetime, ..value })));
        }
    });
    html! {
        <form class="stack" {onsubmit}>
            if is_editable {
                <label class="live-text">
                    <span class="muted small">{ "Value" }</span>
                    <textarea class="input" ref={text} rows="4" spellcheck="false" />
                </label>
            } else {
                <p>{ "A text field would alter these bytes. To change them, use the ringlab command." }</p>
            }
            <div class="live-fields">
                <Input label="Expires in (seconds, or never)" placeholder="unchanged" node={lifetime} />
                <button class="button primary">{ "Save" }</button>
            </div>
        </form>
    }
}

fn parse_lifetime(text: &str, current: Lifetime) -> Result<Lifetime, Error> {
    match text {
        "" => Ok(current),
        _ if text.eq_ignore_ascii_case("never") => Ok(Lifetime::Unlimited),
        _ => text
            .parse()
            .map(Lifetime::Seconds)
            .map_err(|_| Error::new("the lifetime must be a whole number of seconds, or “never”")),
    }
}

fn describe(value: &Value) -> String {
    let expiry = match value.lifetime {
        Lifetime::Until(deadline) => {
            let date = js_sys::Date::new(&(deadline as f64).into());
            format!("expires {}", date.to_utc_string())
        }
        Lifetime::Seconds(seconds) => format!("expires in {seconds} s"),
        Lifetime::Unlimited => "does not expire".to_owned(),
    };
    format!(
        "{}, {}, {expiry}",
        bytes(value.bytes.len() as u64),
        value.content_type
    )
}

fn preview(value: &[u8], format: Format) -> String {
    let text = match format {
        Format::Text => {
            str::from_utf8(value).map_or_else(|_| value.escape_ascii().to_string(), str::to_owned)
        }
        Format::Json => indent_json(value).unwrap_or_else(|| "This value is not JSON.".to_owned()),
        Format::Bytes => {
            let pairs = value
                .iter()
                .take(PREVIEW_CHARS)
                .map(|byte| format!("{byte:02x}"));
            pairs.collect::<Vec<_>>().join(" ")
        }
    };
    match text.char_indices().nth(PREVIEW_CHARS) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// Indents the start of a JSON text. Parsing and printing it would round numbers and reorder fields.
fn indent_json(value: &[u8]) -> Option<String> {
    let text = str::from_utf8(value).ok()?;
    serde_json::from_str::<serde::de::IgnoredAny>(text).ok()?;
    let (mut out, mut depth, mut is_string, mut is_escaped) = (String::new(), 0, false, false);
    let line = |depth: usize| format!("\n{}", "  ".repeat(depth));
    for character in text.chars() {
        match character {
            _ if is_string => {
                is_string = is_escaped || character != '"';
                is_escaped = !is_escaped && character == '\\';
                out.push(character);
            }
            '{' | '[' => {
                depth += 1;
                out += &format!("{character}{}", line(depth));
            }
            '}' | ']' => {
                depth -= 1;
                out = format!("{}{}{character}", out.trim_end(), line(depth));
            }
            ',' => out += &format!(",{}", line(depth)),
            ':' => out += ": ",
            _ if character.is_ascii_whitespace() => {}
            _ => {
                is_string = character == '"';
                out.push(character);
            }
        }
        if out.len() > 4 * (PREVIEW_CHARS + 1) {
            break;
        }
    }
    Some(out)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_is_indented_without_changing_its_tokens() {
        let json = br#"{"z": 12345678901234567890123, "a":["x,\"{ y", 1.0]}"#;
        let expected =
            "{\n  \"z\": 12345678901234567890123,\n  \"a\": [\n    \"x,\\\"{ y\",\n    1.0\n  ]\n}";
        assert_eq!(preview(json, Format::Json), expected);
        assert_eq!(preview(b"{", Format::Json), "This value is not JSON.");
    }
}
