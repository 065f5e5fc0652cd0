//! The inspection panel: the bounds, owners, load and hottest keys of a range or node.
//!
//! Its search field and previous/next buttons make the ring accessible by keyboard.

pub mod text;

use std::rc::Rc;

use ringlab::keyspace::Load;
use ringlab::ring::hash::{Token, token as token_of};
use ringlab::ring::{NodeId, TokenRange};
use ringlab_sim::engine::protocol::{Inspection, KeyLoad, NodeTable};
use web_sys::{InputEvent, MouseEvent, SubmitEvent};
use yew::{AttrValue, Callback, Html, Properties, component, html, use_node_ref, use_state_eq};

use crate::engine::state::Section;
use crate::hooks::use_dispatch;
use crate::ui::numbers::{bytes, parse_token, percent, percent_of, ratio, short_count, token};
use crate::ui::palette::ColourScheme;
use crate::ui::state::Action;
use crate::ui::swatch::Swatch;
use crate::ui::text as ui_text;
use crate::ui::text_field::{TextField, input_value};
use crate::views::cluster::nodes::model::{name_of, row_of};

/// The maximum number of tokens listed. The canvas shows the rest.
const TOKENS_LISTED_MAX: usize = 12;

/// Properties of [`Inspect`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// Details of the inspected range or node.
    pub inspection: Section<Inspection>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The active colour scheme.
    pub scheme: ColourScheme,
}

/// Renders the search form and the details of the inspected range or node.
#[component]
pub fn Inspect(props: &Props) -> Html {
    let searched_key = use_state_eq(|| None::<String>);
    let on_search = {
        let searched_key = searched_key.clone();
        Callback::from(move |key| searched_key.set(key))
    };
    html! {
        <section class="panel inspect" aria-labelledby="inspect-title">
            <header class="panel-header">
                <h2 id="inspect-title">{ text::TITLE }</h2>
                <Find {on_search} />
            </header>
            { details(props, searched_key.as_deref()) }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct FindProps {
    /// Called with the key being searched for, or `None` if the user entered a token.
    on_search: Callback<Option<String>>,
}

#[component]
fn Find(props: &FindProps) -> Html {
    let dispatch = use_dispatch();
    let field = use_node_ref();
    let error = use_state_eq(|| false);
    let onsubmit = {
        let (field, error, on_search) = (field.clone(), error.clone(), props.on_search.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let input = input_value(&field);
            if input.is_empty() {
                return;
            }
            let (token, key) = match parse_token(&input) {
                None => (Ok(token_of(input.as_bytes())), Some(input)),
                Some(token) => (token, None),
            };
            error.set(token.is_err());
            if let Ok(token) = token {
                on_search.emit(key);
                dispatch.dispatch(Action::Find(token));
            }
        })
    };
    let oninput = {
        let error = error.clone();
        Callback::from(move |_: InputEvent| error.set(false))
    };
    html! {
        <form class="find" {onsubmit}>
            <TextField
                id="find"
                class="grow"
                label={text::FIND}
                placeholder={text::FIND_HINT}
                error={error.then_some(AttrValue::Static(text::NOT_A_TOKEN))}
                hide_label={true}
                input={field}
                {oninput}
            />
            <button class="button" type="submit">{ text::FIND_BUTTON }</button>
        </form>
    }
}

fn details(props: &Props, searched_key: Option<&str>) -> Html {
    let nothing = || html! { <p class="empty">{ text::NOTHING }</p> };
    let (Some(inspection), Some(table)) = (props.inspection.get(), props.nodes.get()) else {
        return nothing();
    };
    let owners = |owners: &[NodeId]| owner_list(owners, table, props.scheme);
    let hottest_keys = |hottest: &[KeyLoad]| hottest_keys(hottest, table.total.requests);
    match inspection {
        Inspection::Nothing => nothing(),
        Inspection::Range {
            token: at,
            has_key,
            range,
            share,
            owners: list,
            load,
            hottest,
        } => {
            let searched_key = searched_key.filter(|key| token_of(key.as_bytes()) == *at);
            let found = searched_key.map(|key| text::found(key, &token(*at), *has_key).into());
            let found = found.map(|found| (text::FOUND, found));
            detail_list(found.into_iter().chain([
                (text::RANGE, range_line(*range, *share)),
                (text::OWNERS, owners(list)),
                (text::LOAD, load_line(*load)),
                (text::HOTTEST, hottest_keys(hottest)),
            ]))
        }
        Inspection::Node {
            node,
            tokens,
            tokens_left_out,
            hottest,
        } => {
            let load = row_of(table, *node).map_or_else(Load::default, |row| row.primary);
            detail_list([
                (text::NODE, owners(&[*node])),
                (text::LOAD, load_line(load)),
                (text::HOTTEST, hottest_keys(hottest)),
                (text::TOKENS, token_list(tokens, *tokens_left_out)),
            ])
        }
    }
}

fn detail_list(details: impl IntoIterator<Item = (&'static str, Html)>) -> Html {
    html! {
        <dl class="facts">
            for (name, detail) in details {
                <dt>{ name }</dt>
                <dd>{ detail }</dd>
            }
        </dl>
    }
}

fn range_line(range: TokenRange, share: f64) -> Html {
    let after = Token(range.to.0.wrapping_add(1));
    html! {
        <div class="range-line">
            <Neighbour target={range.after} label={text::BEFORE} glyph="‹" />
            <code>{ ui_text::range(&token(range.after), &token(range.to)) }</code>
            <Neighbour target={after} label={text::AFTER} glyph="›" />
            <span class="range-share">{ percent(share) }</span>
        </div>
    }
}

fn load_line(load: Load) -> Html {
    let requests = text::short_requests(load.requests, &short_count(load.requests));
    text::load(load.keys, &requests, &bytes(load.bytes)).into()
}

fn token_list(tokens: &[Token], tokens_left_out: u32) -> Html {
    let all = tokens.len() as u64 + u64::from(tokens_left_out);
    let omitted = all.saturating_sub(TOKENS_LISTED_MAX as u64);
    let listed = tokens
        .iter()
        .take(TOKENS_LISTED_MAX)
        .map(|&value| token(value));
    html! {
        <details class="tokens">
            <summary>{ text::tokens(all) }</summary>
            <code>{ listed.collect::<Vec<_>>().join("  ") }</code>
            if omitted > 0 {
                <p class="empty">{ text::tokens_left_out(omitted) }</p>
            }
        </details>
    }
}

#[derive(PartialEq, Properties)]
struct NeighbourProps {
    target: Token,
    label: &'static str,
    glyph: &'static str,
}

#[component]
fn Neighbour(props: &NeighbourProps) -> Html {
    let dispatch = use_dispatch();
    let target = props.target;
    let onclick = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::Find(target)));
    html! {
        <button class="button quiet square small" aria-label={props.label} title={props.label} {onclick}>
            { props.glyph }
        </button>
    }
}

fn owner_list(owners: &[NodeId], table: &NodeTable, scheme: ColourScheme) -> Html {
    html! {
        <span class="owners">
            for &owner in owners {
                <span class="owner">
                    <Swatch node={owner} name={Rc::<str>::from(name_of(table, owner))} {scheme} />
                    { name_of(table, owner) }
                </span>
            }
        </span>
    }
}

fn hottest_keys(hottest: &[KeyLoad], total: u64) -> Html {
    if hottest.is_empty() {
        return text::NONE_HOT.into();
    }
    let max = hottest.first().map_or(0, |key| key.requests);
    html! {
        <ol class="hottest" aria-label={text::HOTTEST}>
            for (key, name) in hottest.iter().map(|key| (key, String::from_utf8_lossy(&key.key))) {
                <li
                    style={format!("--now: {:.4}", ratio(key.requests, max))}
                    title={format!("{name}: {}", text::requests(key.requests))}
                >
                    <span class="hottest-key">{ &*name }</span>
                    <span class="hottest-part">{ percent_of(key.requests, total) }</span>
                </li>
            }
        </ol>
    }
}
