//! Draws the user's own keys by name on the ring.

use yew::{Html, html};

use super::layout::Layout;
use super::names::Area;
use super::scene::Scene;
use crate::charts::geometry::{Point, circle, px};
use crate::charts::labels::{label, shorten, width_of};
use crate::spans::position;

const HALF_HEIGHT: f64 = 9.0;

pub(super) fn draw(scene: &Scene, layout: &Layout) -> Option<Html> {
    layout.columns.as_ref()?;
    let pinned = scene.pin.as_ref();
    let pinned = pinned.and_then(|pin| Some((pin.token, pin.key.as_deref()?)));
    let stored = scene.user_keys.iter().map(|key| (key.token, &*key.name));
    let others = stored.filter(|&(token, _)| pinned.is_none_or(|(pinned, _)| pinned != token));
    // On a small ring, a name would cover the cards. Their title has it.
    let has_room = layout.is_large() || !scene.has_large_cards;
    let mut taken = Vec::from_iter(layout.labels.iter().map(|label| label.area));
    taken.extend(layout.columns.as_ref().and_then(|it| it.cards_area));
    let on_ring = pinned
        .into_iter()
        .chain(others)
        .filter(|&(token, _)| !layout.labels.iter().any(|it| it.token == token))
        .filter_map(|(token, name)| {
            let offset = scene.window.offset_of(position(token))?;
            let text = shorten(name, layout.outer_radius * 0.4);
            let half = half_width(&text);
            let (sin, cos) = (layout.projection.turn(offset) * std::f64::consts::TAU).sin_cos();
            let depth = 6.0 + sin.abs() * half + cos.abs() * HALF_HEIGHT;
            let at = layout.projection.point(offset, layout.beyond(depth));
            let area = Area::new(at, (2.0 * half, 2.0 * HALF_HEIGHT));
            let is_free = !taken.iter().any(|other| other.overlaps(area));
            taken.extend(is_free.then_some(area));
            Some(html! {
                <g data-user-key={name.to_owned()}>
                    { circle("o-key", layout.on_band(offset), 6.0) }
                    if is_free && has_room { { pill(at, &text) } }
                </g>
            })
        });
    Some(html! { <g data-layer="user-keys" translate="no">{ for on_ring }</g> })
}

fn half_width(text: &str) -> f64 {
    width_of(text) / 2.0 + 6.0
}

fn pill(at: Point, text: &str) -> Html {
    let half = half_width(text);
    html! {
        <g class="o-pill">
            <rect x={px(at.0 - half)} y={px(at.1 - HALF_HEIGHT)} width={px(half * 2.0)} height={px(HALF_HEIGHT * 2.0)} rx={px(HALF_HEIGHT)} />
            { label("c-middle", at, text) }
        </g>
    }
}
