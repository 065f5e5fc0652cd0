//! Controls for the background workload and the network.

use ringlab_sim::internal::lab::protocol::{Action, DELAY_MS_MAX, RATE_MAX, Skew, Workload};
use yew::prelude::*;

use super::PanelProps;
use crate::format::numbers::count;
use crate::hooks::use_engine;
use crate::ui::widgets::{Segments, Slider};

const RATES: &[u32] = &[
    0, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000, 5_000, RATE_MAX,
];
const PERCENTAGES: &[u32] = &[0, 1, 2, 5, 10, 20, 30, 40, 50, 60, 70, 80, 90, 100];
/// Zipf exponents, in thousandths.
const EXPONENTS: &[u32] = &[250, 500, 750, 1_000, 1_250, 1_500, 2_000, 3_000];
pub(super) const DELAYS: &[u32] = &[0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, DELAY_MS_MAX];

#[component]
pub(super) fn Traffic(props: &PanelProps) -> Html {
    let engine = use_engine();
    let Workload {
        rate,
        write_percent,
        skew,
        ..
    } = props.state.frame.workload;
    let network = &props.state.frame.impairments;
    html! {
        <>
            <h3>{ "Workload" }</h3>
            <Slider
                label="Request rate"
                stops={RATES}
                value={rate}
                format={|rate: u32| format!("{}/s", count(rate.into()))}
                on_change={engine.callback(move |rate| Workload::new(rate, write_percent, skew))}
            />
            <Slider
                label="Writes"
                stops={PERCENTAGES}
                value={write_percent}
                format={percentage}
                on_change={engine.callback(move |writes| Workload::new(rate, writes, skew))}
            />
            <p class="muted small">{ "A write stores the same value again. Once you send a request for a key, the traffic only reads it." }</p>
            { skew_controls(skew, &engine.callback(move |skew| Workload::new(rate, write_percent, skew))) }
            <h3 class="divided">{ "Network" }</h3>
            <Slider
                label="Packet loss"
                stops={PERCENTAGES}
                value={network.loss_percent}
                format={percentage}
                on_change={engine.callback(Action::PacketLoss)}
            />
            <Slider
                label="Extra delay"
                stops={DELAYS}
                value={network.delay_ms}
                format={milliseconds}
                on_change={engine.callback(Action::Delay)}
            />
            <p class="muted small">
                { "These affect all messages between nodes. To slow or partition one node, select it." }
            </p>
        </>
    }
}

fn skew_controls(skew: Skew, on_change: &Callback<Skew>) -> Html {
    let exponent = if let Skew::Zipf(exponent) = skew {
        exponent
    } else {
        1_000
    };
    let share = if let Skew::HotKey(share) = skew {
        share
    } else {
        50
    };
    let options = vec![
        (Skew::Dataset, "From the keys".into()),
        (Skew::Uniform, "Uniform".into()),
        (Skew::Zipf(exponent), "Zipf".into()),
        (Skew::HotKey(share), "Hot key".into()),
    ];
    let parameter = match skew {
        Skew::Zipf(_) => html! {
            <Slider
                label="Exponent"
                stops={EXPONENTS}
                value={exponent}
                format={|exponent: u32| (f64::from(exponent) / 1e3).to_string()}
                on_change={on_change.reform(Skew::Zipf)}
            />
        },
        Skew::HotKey(_) => html! {
            <Slider
                label="Hot key's share"
                stops={PERCENTAGES}
                value={share}
                format={percentage}
                on_change={on_change.reform(Skew::HotKey)}
            />
        },
        Skew::Dataset => {
            html! { <p class="muted small">{ "Requests follow the counts in the key set." }</p> }
        }
        _ => html! { <p class="muted small">{ "Every key is equally likely." }</p> },
    };
    html! {
        <>
            <div class="row">
                <span class="control-label">{ "Key skew" }</span>
                <Segments<Skew> label="Key skew" {options} value={skew} {on_change} />
            </div>
            { parameter }
        </>
    }
}

fn percentage(value: u32) -> String {
    format!("{value}%")
}

pub(super) fn milliseconds(value: u32) -> String {
    format!("{}\u{202f}ms", count(value.into()))
}
