//! Takes the user's own keys, pasted or as a file, or else a dozen words to try.

use ringlab_sim::internal::engine::protocol::KeySource;
use web_sys::{File, HtmlTextAreaElement};
use yew::prelude::*;

use super::Props;
use crate::format::numbers::count;
use crate::hooks::use_engine;
use crate::ui::session::use_saved_text;
use crate::ui::widgets::{FileButton, Notice};
use crate::wire::keys::PASTED;

#[component]
pub(super) fn OwnKeys(Props { id }: &Props) -> Html {
    let (engine, area) = (use_engine(), use_node_ref());
    let keep = use_saved_text(format!("{id}-pasted"), &area);
    // A line that may be one key or several.
    let doubtful = use_state_eq(|| None::<String>);
    let load_words = {
        let engine = engine.clone();
        move |_| engine.load(KeySource::words())
    };
    let ask = doubtful.setter();
    let on_file = Callback::from(move |file: File| {
        ask.set(None);
        engine.load_file(&file);
    });
    let load = on_file
        .reform(|text: String| File::clone(gloo::file::File::new(PASTED, text.as_str()).as_ref()));
    let on_paste = {
        let (area, ask, load) = (area.clone(), doubtful.setter(), load.clone());
        move |_| {
            let text = area
                .cast()
                .map(|area: HtmlTextAreaElement| area.value())
                .unwrap_or_default();
            if items(&text).len() > 1 {
                ask.set(Some(text));
            } else {
                load.emit(text);
            }
        }
    };
    let button = |label: &str, text: String| {
        html! { <button class="button" onclick={load.reform(move |_| text.clone())}>{ label }</button> }
    };
    let question = doubtful.as_deref().map(|line| {
        // As JSON, no key is taken for a header or split into columns.
        let json = |keys: &[&str]| serde_json::to_string(keys).unwrap_or_default();
        let keys = count(items(line).len() as u64);
        html! {
            <Notice>
                <div class="row">
                    { format!("Is that line {keys} keys?") }
                    { button(&format!("Yes, {keys} keys"), json(&items(line))) }
                    { button("No, one key", json(&[line.trim()])) }
                </div>
            </Notice>
        }
    });
    html! {
        <div class="stack">
            <textarea ref={area} class="input pasted" rows="3" spellcheck="false" aria-label="Keys to load" oninput={keep.reform(move |event| { doubtful.set(None); event })}
                placeholder="Paste keys or drop a file: lines, CSV, JSON, an access log or redis-cli output." />
            <div class="row">
                <button class="button" onclick={on_paste}>{ "Load pasted keys" }</button>
                <FileButton label="Choose a file" {on_file} />
                <button class="button" onclick={load_words}>{ "Try 12 sample words" }</button>
            </div>
            <div hidden={question.is_none()}>{ question }</div>
            <p class="muted small">{ "Up to 5,000,000 keys or 500 MB, plain or gzip. They stay in this tab, and your actions so far are replayed on them." }</p>
        </div>
    }
}

/// Splits a single line that looks like a list. Any other text is left to the key file reader.
fn items(text: &str) -> Vec<&str> {
    let line = text.trim();
    let is_structured =
        line.contains(['\n', '\r']) || line.starts_with(['[', '{']) || line.contains("] \"");
    let separator = [',', ';', '，', '、', '\t', ' ']
        .into_iter()
        .find(|&it| line.contains(it));
    let Some(separator) = separator.filter(|_| !is_structured) else {
        return Vec::new();
    };
    let items = line
        .split(separator)
        .map(|item| item.trim().trim_matches('"'));
    items.filter(|item| !item.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::items;

    #[test]
    fn only_a_list_on_one_line_is_split() {
        for line in [
            "a, b, c",
            "a;b;c;\n",
            "a\tb\tc",
            " a  b c",
            r#""a", "b", "c""#,
        ] {
            assert_eq!(items(line), ["a", "b", "c"]);
        }
        assert_eq!(items("New York, Rome"), ["New York", "Rome"]);
        for text in [
            "",
            "a",
            "a,1\nb,2",
            r#"["a", "b"]"#,
            r#"::1 - - [today] "GET /a" 200"#,
        ] {
            assert!(items(text).is_empty(), "{text}");
        }
    }
}
