//! The playback bar: play, step, speed, the timeline, branches and undo.

use std::time::Duration;

use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{
    BranchId, BranchInfo, Control, Marker, MarkerKind, Seeking,
};
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::{FrameProps, PanelProps};
use crate::engine::EngineHandle;
use crate::engine::pace::SPEEDS;
use crate::engine::state::EngineState;
use crate::format::numbers::{clock, ratio};
use crate::hooks::{Dispatch, action, use_dispatch, use_engine};
use crate::state::Action;
use crate::ui::widgets::{Progress, Select, Tone};

/// The number of steps along the timeline.
const TICKS: u64 = 1_000;
/// The simulated time after its last action from which a replay offers to stop there.
const LONG_REPLAY: Duration = Duration::from_secs(30);

/// Returns a callback that pauses and moves to a time.
pub(super) fn seek(engine: &EngineHandle, dispatch: &Dispatch) -> Callback<Instant> {
    let (engine, dispatch) = (engine.clone(), dispatch.clone());
    Callback::from(move |time| {
        dispatch.dispatch(Action::Pause(true));
        engine.send_paused(Control::Seek(time));
    })
}

#[component]
pub(super) fn PlaybackBar(props: &FrameProps) -> Html {
    html! {
        <div class="playback row">
            <Transport ..props.throttled() />
            <span class="clock" role="timer" aria-label="Simulated time">{ time(props.state.now) }</span>
            <Scrubber ..props.throttled() />
            <Branches ..props.throttled() />
            <History ..props.throttled() />
        </div>
    }
}

pub(super) fn play_button(is_paused: bool, dispatch: &Dispatch) -> Html {
    let (label, icon) = if is_paused {
        ("Play", "M2 1l9 5-9 5z")
    } else {
        ("Pause", "M2 1h3v10H2zM7 1h3v10H7z")
    };
    html! {
        <button class={classes!("button", "play", is_paused.then_some("primary"))} aria-label={label} title={label} onclick={action(dispatch, Action::Pause(!is_paused))}>
            <svg viewBox="0 0 12 12" aria-hidden="true"><path d={icon} /></svg>
            <span>{ label }</span>
        </button>
    }
}

#[component]
fn Transport(props: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let playback = props.view.playback;
    let pause = action(&dispatch, Action::Pause(true));
    let step = move |_| {
        pause.emit(());
        engine.send_paused(Control::Step);
    };
    html! {
        <>
            { play_button(playback.paused, &dispatch) }
            <button class="button" title="Run to the next message or timer" data-repeats="" onclick={step}>{ "Step" }</button>
            <Select<f64>
                label="Speed"
                options={SPEEDS.map(|speed| (speed, format!("{speed}×").into())).to_vec()}
                value={playback.speed}
                on_change={move |speed| dispatch.dispatch(Action::Speed(speed))}
            />
            if let Some(speed) = props.state.speed_reached {
                <span class="badge warn speed-reached" title="This machine cannot simulate the cluster and its traffic any faster">
                    { format!("reaching {speed:.*}×", if speed < 1.0 { 2 } else { usize::from(speed < 10.0) }) }
                </span>
            }
        </>
    }
}

#[component]
fn Scrubber(PanelProps { state, .. }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let end = state.frame.end;
    // The thumb stays where the user put it while the simulation catches up.
    let shown = state.seek_target.unwrap_or(state.now);
    let position = if shown >= end {
        1.0
    } else {
        ratio(shown.0, end.0)
    };
    let oninput = seek(&engine, &dispatch).reform(move |event: InputEvent| {
        let tick = event
            .target_unchecked_into::<HtmlInputElement>()
            .value_as_number();
        Instant(end.0 * tick as u64 / TICKS)
    });
    let markers = state.series.get().map_or(&[][..], |series| &series.markers);
    html! {
        <div class="scrubber">
            <input
                type="range"
                aria-label="Time"
                aria-valuetext={format!("{} of {}", time(shown), time(end))}
                max={TICKS.to_string()}
                value={format!("{:.0}", position * TICKS as f64)}
                {oninput}
            />
            <div class="scrubber-marks" aria-hidden="true">
                { for markers.iter().map(|marker| mark(marker, end)) }
            </div>
            if let Some(seeking) = state.frame.seeking {
                <div class="scrubber-note seeking">
                    <Progress
                        label={if seeking.target.is_some() { "Replaying" } else { "Finishing" }}
                        fraction={seeking.fraction}
                        on_cancel={engine.callback(|()| Control::CancelSeek)}
                    />
                </div>
            } else if state.now < end {
                <p class="scrubber-note">{ past_note(state, &engine) }</p>
            }
        </div>
    }
}

/// Says that the run has been rewound, and offers to go to its end.
pub(super) fn past_note(state: &EngineState, engine: &EngineHandle) -> Html {
    html! {
        <>
            { "You are in the past. Any action starts a branch. " }
            <button class="link" onclick={engine.on_click(Control::Seek(state.frame.end))}>{ "Go to latest" }</button>
        </>
    }
}

/// Returns the seek in progress if it replays a link, a branch or a run on other keys, and not a move on the timeline.
pub(super) fn replay(state: &EngineState) -> Option<Seeking> {
    let is_replay = |seeking: &Seeking| seeking.target.is_some() && state.seek_target.is_none();
    state.frame.seeking.filter(is_replay)
}

#[derive(PartialEq, Properties)]
pub(super) struct ReplayProps {
    pub seeking: Seeking,
    pub now: Instant,
}

/// Renders the progress of a replay, and the offers to cut it short.
#[component]
pub(super) fn Replay(&ReplayProps { seeking, now }: &ReplayProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let onclick = seek(&engine, &dispatch).reform(move |_| seeking.last_action);
    let label = if seeking.last_action == Instant::ZERO {
        "Go to the start"
    } else {
        "Stop at the last action"
    };
    let target = seeking.target.unwrap_or(now);
    html! {
        <div class="transfer replay">
            <p>
                <strong>{ "Replaying" }</strong>{ " " }
                <span class="muted small">{ format!("{} of {}", time(now), time(target)) }</span>
            </p>
            <progress class="progress" max="1" value={format!("{:.3}", seeking.fraction)} aria-label="Replaying the run" />
            <div class="row">
                if target.since(seeking.last_action) > LONG_REPLAY {
                    <button class="button" {onclick}>{ label }</button>
                }
                <button class="button" onclick={engine.on_click(Control::CancelSeek)}>{ "Cancel" }</button>
            </div>
        </div>
    }
}

fn mark(marker: &Marker, end: Instant) -> Html {
    let tone = match marker.kind {
        MarkerKind::Fault => Tone::Bad,
        MarkerKind::Recovery => Tone::Good,
        _ => Tone::Neutral,
    };
    let style = format!("left: {:.1}%", 100.0 * ratio(marker.at.0, end.0).min(1.0));
    html! { <span class={tone.class()} {style} title={format!("{} at {}", marker.label, time(marker.at))} /> }
}

/// Renders the choice of the current branch, and of another to overlay on the charts.
#[component]
fn Branches(PanelProps { state, view, .. }: &PanelProps) -> Html {
    let (engine, dispatch) = (use_engine(), use_dispatch());
    let (current, branches) = (state.frame.branch, &state.frame.branches);
    let others = || branches.iter().filter(|branch| branch.id != current);
    let choose = use_callback(dispatch, |branch, dispatch| {
        dispatch.dispatch(Action::Overlay(branch))
    });
    // Leaving a branch overlays it, since comparing the two is the reason to branch. No branch has id 0.
    let (shown, on_leave) = (use_mut_ref(|| (0, 0)), choose.clone());
    use_effect_with((state.generation, current), move |&(run, branch)| {
        let (earlier_run, left) = shown.replace((run, branch));
        if earlier_run == run && left != 0 {
            on_leave.emit(Some(left));
        }
    });
    let overlay = (view.overlay).filter(|&id| others().any(|branch| branch.id == id));
    use_effect_with(
        (engine.clone(), overlay, state.generation),
        |(engine, overlay, _)| engine.set_overlay(*overlay),
    );
    if branches.len() < 2 {
        return Html::default();
    }
    let name = |branch: &BranchInfo| format!("{}. {}", branch.id, branch.label);
    let options: Vec<_> = branches
        .iter()
        .map(|branch| (branch.id, name(branch).into()))
        .collect();
    let mut overlays = vec![(None, "No overlay".into())];
    overlays
        .extend(others().map(|branch| (Some(branch.id), format!("vs {}", name(branch)).into())));
    html! {
        <>
            <Select<BranchId> label="Branch" {options} value={current} on_change={engine.callback(Control::Switch)} />
            <Select<Option<BranchId>>
                label="Overlay on the charts"
                options={overlays}
                value={overlay}
                on_change={choose}
            />
        </>
    }
}

#[component]
fn History(panel: &PanelProps) -> Html {
    let engine = use_engine();
    html! {
        <div class="row push">
            { history_button("Undo", panel.undoable(), panel.view.undo(), &engine) }
            { history_button("Redo", panel.state.frame.redoable.as_deref(), Control::Redo, &engine) }
        </div>
    }
}

/// Renders Undo or Redo. It uses `aria-disabled`, because a natively disabled button would lose focus.
pub(super) fn history_button(
    label: &'static str,
    done: Option<&str>,
    control: Control,
    engine: &EngineHandle,
) -> Html {
    html! {
        <button
            class="button"
            aria-disabled={done.is_none().to_string()}
            title={done.map(|done| format!("{label}: {done}"))}
            onclick={done.map(|_| engine.callback(move |_| control.clone()))}
        >
            { label }
        </button>
    }
}

pub(super) fn time(instant: Instant) -> String {
    clock(instant.since(Instant::ZERO))
}
