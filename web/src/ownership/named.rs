//! Draws the user's own keys by name: on the ring, and in the column of each node that holds one.

use yew::{Html, html};

use super::layout::Layout;
use super::scene::Scene;
use crate::charts::geometry::{Point, circle, px};
use crate::charts::labels::{label, shorten, width_of};
use crate::charts::position;

const HALF_HEIGHT: f64 = 9.0;

pub(super) fn draw(scene: &Scene, layout: &Layout) -> Option<Html> {
    let columns = layout.columns.as_ref()?;
    let pinned = scene.pin.as_ref();
    let pinned = pinned.and_then(|pin| Some((pin.token, pin.key.as_deref()?)));
    let stored = scene.user_keys.iter().map(|key| (key.token, &*key.name));
    let others = stored.filter(|&(token, _)| pinned.is_none_or(|pin| pin.0 != token));
    let mut taken: Vec<(Point, f64)> = Vec::new();
    let on_ring = pinned
        .into_iter()
        .chain(others)
        .filter_map(|(token, name)| {
            let offset = scene.window.offset_of(position(token))?;
            let text = shorten(name, layout.levels.0 * 0.4);
            let half = half_width(&text);
            let (sin, cos) = (layout.projection.turn(offset) * std::f64::consts::TAU).sin_cos();
            let depth = 6.0 + sin.abs() * half + cos.abs() * HALF_HEIGHT;
            let at = layout.projection.point(offset, layout.beyond(depth));
            let is_free = taken.iter().all(|&((x, y), other)| {
                (x - at.0).abs() > half + other || (y - at.1).abs() > 2.0 * HALF_HEIGHT
            });
            taken.extend(is_free.then_some((at, half)));
            Some(html! {
                <g data-user-key={name.to_owned()}>
                    { circle("o-key", layout.on_band(offset), 6.0) }
                    if is_free { { pill(at, &text) } }
                </g>
            })
        });
    let on_ring: Html = on_ring.collect();
    let in_columns = scene.user_keys.first().map(|key| {
        let text = shorten(&key.name, columns.pitch - 14.0);
        let copies = key.holders.iter().filter_map(|&(node, is_primary)| {
            let index = scene.index_of(node)?;
            let floor = columns.copy_floor.filter(|_| !is_primary);
            let at = (columns.xs[index], floor.unwrap_or(columns.baseline) - 12.0);
            let name = scene.nodes[index].name.clone();
            // The primary keeps its element, and so glides to another column.
            Some(html! {
                <g key={if is_primary { 0 } else { node.0 }} class="o-held" data-holder={name} style={format!("translate: {}px {}px", px(at.0), px(at.1))}>
                    if columns.pitch >= 36.0 { { pill((0.0, 0.0), &text) } } else { { circle("o-key", (0.0, 0.0), 5.0) } }
                </g>
            })
        });
        copies.collect::<Html>()
    });
    Some(html! { <g data-layer="user-keys"><g>{ on_ring }</g><g>{ in_columns }</g></g> })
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
