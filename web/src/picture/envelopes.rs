//! Draws each held message as a numbered envelope on its way, which a pointer can pick.

use yew::{Callback, Html, classes, html};

use super::actors::{arrowhead, route};
use super::layout::Layout;
use super::scene::Scene;
use crate::charts::geometry::{Path, along, drawing};
use crate::request::story::Stop;
use crate::ui::size::rem;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Envelope {
    pub id: u32,
    pub from: Stop,
    pub to: Stop,
    pub is_reply: bool,
    pub is_picked: bool,
}

/// Returns the envelopes above their routes. The keyboard picks one with the controls below the picture.
pub(crate) fn draw(
    scene: &Scene,
    layout: &Layout,
    envelopes: &[Envelope],
    on_pick: &Callback<u32>,
) -> Html {
    let (mut routes, mut marks) = (Vec::new(), Vec::new());
    for (index, envelope) in envelopes.iter().enumerate() {
        let Some(curve) = route(scene, layout, None, (envelope.from, envelope.to)) else {
            continue;
        };
        let shares_route =
            |other: &&Envelope| (other.from, other.to) == (envelope.from, envelope.to);
        let (ahead, all) = (
            envelopes[..index].iter().filter(shares_route).count(),
            envelopes.iter().filter(shares_route).count(),
        );
        let (x, y) = along(curve, 1.0 - (ahead + 1) as f64 / (all + 1) as f64);
        let (class, id) = (
            classes!(
                envelope.is_reply.then_some("reply"),
                envelope.is_picked.then_some("picked")
            ),
            envelope.id,
        );
        let mut path = Path::default();
        path.curve(curve);
        routes.push(html! { <g class={class.clone()}>{ path.draw("o-route") }{ arrowhead(curve).draw("o-route-head") }</g> });
        marks.push(html! {
            <span key={id} class={classes!("envelope", class)} style={format!("left: {}; top: {}", rem(x), rem(y))} onclick={on_pick.reform(move |_| id)}>
                { index + 1 }
            </span>
        });
    }
    html! {
        <div class="envelopes" aria-hidden="true">
            { drawing(layout.size, None, routes.into_iter().collect()) }
            <div>{ for marks }</div>
        </div>
    }
}
