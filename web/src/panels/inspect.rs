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
use crate::panels::nodes::model::{name_of, row_of};
use crate::ui::numbers::{bytes, percent, percent_of, ratio, short_count, token, typed_token};
use crate::ui::palette::Look;
use crate::ui::state::Action;
use crate::ui::swatch::Swatch;
use crate::ui::text as ui_text;
use crate::ui::text_field::{TextField, typed};

/// The maximum number of tokens listed. The canvas shows the rest.
const TOKENS_WRITTEN: usize = 12;

/// Properties of [`Inspect`].
#[derive(Clone, Debug, PartialEq, Properties)]
pub struct Props {
    /// Details of the inspected range or node.
    pub inspection: Section<Inspection>,
    /// The node table.
    pub nodes: Section<NodeTable>,
    /// The active colour scheme.
    pub look: Look,
}

/// Renders the search form and the details of the inspected range or node.
#[component]
pub fn Inspect(props: &Props) -> Html {
    let sought = use_state_eq(|| None::<String>);
    let seek = {
        let sought = sought.clone();
        Callback::from(move |key| sought.set(key))
    };
    html! {
        <section class="panel inspect" aria-labelledby="inspect-title">
            <header class="panel-header">
                <h2 id="inspect-title">{ text::INSPECT }</h2>
                <Find {seek} />
            </header>
            { facts(props, sought.as_deref()) }
        </section>
    }
}

#[derive(PartialEq, Properties)]
struct FindProps {
    /// Called with the key being searched for, or `None` if the user entered a token.
    seek: Callback<Option<String>>,
}

#[component]
fn Find(props: &FindProps) -> Html {
    let dispatch = use_dispatch();
    let field = use_node_ref();
    let wrong = use_state_eq(|| false);
    let onsubmit = {
        let (field, wrong, seek) = (field.clone(), wrong.clone(), props.seek.clone());
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            let typed = typed(&field);
            if typed.is_empty() {
                return;
            }
            let (token, key) = match typed_token(&typed) {
                None => (Ok(token_of(typed.as_bytes())), Some(typed)),
                Some(token) => (token, None),
            };
            wrong.set(token.is_err());
            if let Ok(token) = token {
                seek.emit(key);
                dispatch.dispatch(Action::Find(token));
            }
        })
    };
    let oninput = {
        let wrong = wrong.clone();
        Callback::from(move |_: InputEvent| wrong.set(false))
    };
    html! {
        <form class="find" {onsubmit}>
            <TextField
                id="find"
                class="grow"
                label={text::FIND}
                hint={text::FIND_HINT}
                wrong={wrong.then_some(AttrValue::Static(text::NOT_A_TOKEN))}
                is_bare={true}
                input={field}
                {oninput}
            />
            <button class="button" type="submit">{ text::FIND_BUTTON }</button>
        </form>
    }
}

fn facts(props: &Props, sought: Option<&str>) -> Html {
    let nothing = || html! { <p class="empty">{ text::NOTHING }</p> };
    let (Some(inspection), Some(table)) = (props.inspection.get(), props.nodes.get()) else {
        return nothing();
    };
    let owners = |owners: &[NodeId]| owner_list(owners, table, props.look);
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
            let sought = sought.filter(|key| token_of(key.as_bytes()) == *at);
            let found = sought.map(|key| text::found(key, &token(*at), *has_key).into());
            let found = found.map(|found| (text::FOUND, found));
            fact_list(found.into_iter().chain([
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
            fact_list([
                (text::NODE, owners(&[*node])),
                (text::LOAD, load_line(load)),
                (text::HOTTEST, hottest_keys(hottest)),
                (text::TOKENS, token_list(tokens, *tokens_left_out)),
            ])
        }
    }
}

fn fact_list(facts: impl IntoIterator<Item = (&'static str, Html)>) -> Html {
    html! {
        <dl class="facts">
            for (name, fact) in facts {
                <dt>{ name }</dt>
                <dd>{ fact }</dd>
            }
        </dl>
    }
}

fn range_line(range: TokenRange, share: f64) -> Html {
    let after = Token(range.to.0.wrapping_add(1));
    html! {
        <div class="range-line">
            <Neighbour place={range.after} label={text::BEFORE} glyph="‹" />
            <code>{ ui_text::range(&token(range.after), &token(range.to)) }</code>
            <Neighbour place={after} label={text::AFTER} glyph="›" />
            <span class="range-share">{ percent(share) }</span>
        </div>
    }
}

fn load_line(load: Load) -> Html {
    let requests = text::requests_in_short(load.requests, &short_count(load.requests));
    text::load(load.keys, &requests, &bytes(load.bytes)).into()
}

fn token_list(tokens: &[Token], tokens_left_out: u32) -> Html {
    let all = tokens.len() as u64 + u64::from(tokens_left_out);
    let left_out = all.saturating_sub(TOKENS_WRITTEN as u64);
    let written = tokens.iter().take(TOKENS_WRITTEN).map(|&one| token(one));
    html! {
        <details class="tokens">
            <summary>{ text::tokens(all) }</summary>
            <code>{ written.collect::<Vec<_>>().join("  ") }</code>
            if left_out > 0 {
                <p class="empty">{ text::tokens_left_out(left_out) }</p>
            }
        </details>
    }
}

#[derive(PartialEq, Properties)]
struct NeighbourProps {
    place: Token,
    label: &'static str,
    glyph: &'static str,
}

#[component]
fn Neighbour(props: &NeighbourProps) -> Html {
    let dispatch = use_dispatch();
    let place = props.place;
    let onclick = Callback::from(move |_: MouseEvent| dispatch.dispatch(Action::Find(place)));
    html! {
        <button class="button quiet square small" aria-label={props.label} title={props.label} {onclick}>
            { props.glyph }
        </button>
    }
}

fn owner_list(owners: &[NodeId], table: &NodeTable, look: Look) -> Html {
    html! {
        <span class="owners">
            for &owner in owners {
                <span class="owner">
                    <Swatch node={owner} name={Rc::<str>::from(name_of(table, owner))} {look} />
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
    let most = hottest.first().map_or(0, |key| key.requests);
    html! {
        <ol class="hottest" aria-label={text::HOTTEST}>
            for (key, name) in hottest.iter().map(|key| (key, String::from_utf8_lossy(&key.key))) {
                <li
                    style={format!("--now: {:.4}", ratio(key.requests, most))}
                    title={format!("{name}: {}", text::requests(key.requests))}
                >
                    <span class="hottest-key">{ &*name }</span>
                    <span class="hottest-part">{ percent_of(key.requests, total) }</span>
                </li>
            }
        </ol>
    }
}
