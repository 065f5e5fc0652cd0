//! Draws two replicas' Merkle trees side by side, and a comparison's way down them.

use gloo::timers::callback::Timeout;
use ringlab_core::time::Instant;
use ringlab_sim::internal::lab::protocol::{MerkleComparison, MerkleLevel};
use yew::prelude::*;

use super::caption;
use crate::charts::geometry::{Point, drawing, polyline, rect};
use crate::charts::labels::{label, shorten, widest};
use crate::format::numbers::{count, duration};
use crate::format::text::plural;
use crate::hooks::use_shared;
use crate::ui::size::use_size;

const STEP_MS: u32 = 1_200;
/// The room between the trees for each level's figures, and above them for the names, in pixels.
const MIDDLE: f64 = 76.0;
const TOP: f64 = 16.0;
const CELL_HEIGHT: f64 = 17.0;
const CELL_WIDTH_MAX: f64 = 64.0;
const DIGIT_WIDTH: f64 = 6.5;
const NAME_PADDING: f64 = 6.0;

#[derive(PartialEq, Properties)]
pub(super) struct Props {
    pub trees: MerkleComparison,
    pub names: [String; 2],
    pub on_repaired: Callback<Instant>,
}

#[component]
pub(super) fn Merkle(props: &Props) -> Html {
    let trees = &props.trees;
    let area = use_node_ref();
    let size = use_size(&area);
    // Each level is a step, as are the keys of the leaf, and last the trees after a repair.
    let last = if trees.levels[0].differing > 0 {
        trees.levels.len() + usize::from(!trees.levels[0].repaired.is_empty())
    } else {
        0
    };
    // A repair plays by itself, until the user steps. Trees that have not been compared wait at the root.
    let position = use_state_eq(|| None);
    let is_repair = trees.repair.is_some();
    let reduced_motion = use_shared().reduced_motion;
    let (step, plays) = match *position {
        Some((repair, step, plays)) if repair == trees.repair => (last.min(step), plays),
        _ => (
            if is_repair && reduced_motion { last } else { 0 },
            is_repair,
        ),
    };
    let go = use_callback(trees.repair, move |(step, plays), &repair| {
        position.set(Some((repair, step, plays)))
    });
    use_effect_with(
        (go.clone(), (plays && step < last).then_some(step + 1)),
        |(go, next)| {
            let go = go.clone();
            let timer = next.map(|next| Timeout::new(STEP_MS, move || go.emit((next, true))));
            move || drop(timer)
        },
    );
    let repaired = trees.repair.filter(|_| step == last).map(|it| it.at);
    use_effect_with(
        (repaired, props.on_repaired.clone()),
        |(at, on_repaired)| {
            if let Some(at) = *at {
                on_repaired.emit(at);
            }
        },
    );
    let button = |name: &'static str, symbol: &'static str, target: usize| {
        html! {
            <button class="button square" aria-label={name} title={name} aria-disabled={(target == step).to_string()} onclick={go.reform(move |_| (target, false))}>{ symbol }</button>
        }
    };
    html! {
        <>
            <div class="mechanism-area" ref={area}>
                if size.0 > 0.0 {
                    { draw(props, step, size) }
                }
            </div>
            <div class="mechanism-steps">
                { button("Up the trees", "‹", step.saturating_sub(1)) }
                { button("Down the trees", "›", last.min(step + 1)) }
            </div>
            { caption(&describe(trees, step)) }
        </>
    }
}

fn describe(trees: &MerkleComparison, step: usize) -> String {
    let held = plural(trees.keys, "key", "keys");
    let outcome = match trees.levels[0].repaired[..] {
        [[one, other]] if step > trees.levels.len() && one == other => " The trees then agreed.",
        [_] if step > trees.levels.len() => " Only newer writes then differed.",
        _ => "",
    };
    match (trees.levels.get(step), trees.repair) {
        (Some(root), _) if root.differing == 0 => {
            format!("The roots are equal, so one hash settles {held}.")
        }
        (Some(_), _) if step == 0 => {
            format!("Each root is a hash of the same {held}, and the two differ.")
        }
        (Some(level), _) => format!(
            "Only the {} hashes below a difference are compared.",
            count(level.compared.into())
        ),
        (None, Some(repair)) => format!(
            "The repair at {} sent {} and {}, of {held} held.{outcome}",
            duration(repair.at.since(Instant::ZERO)),
            plural(repair.hashes, "hash", "hashes"),
            plural(repair.records, "key", "keys")
        ),
        (None, None) => {
            format!("Of {held}, a repair would compare only those in leaves that differ.")
        }
    }
}

/// A box in a row of a tree.
struct Cell {
    text: String,
    differs: bool,
    /// Whether it differed before the repair.
    differed: bool,
}

/// Returns the boxes of one replica's row, and the width of each.
fn row(
    trees: &MerkleComparison,
    level: usize,
    side: usize,
    width: f64,
    is_repaired: bool,
) -> (Vec<Cell>, f64) {
    let Some(MerkleLevel {
        digests, repaired, ..
    }) = trees.levels.get(level)
    else {
        // Fewer names are shown rather than parts of them. Those that differ come first.
        let name = |key| String::from_utf8_lossy(key);
        let each = (widest(trees.leaf.iter().map(|it| name(&it.0))) + NAME_PADDING).min(width);
        let keys = trees.leaf.iter().take((width / each) as usize);
        let cells = keys.map(|(key, differs)| Cell {
            text: shorten(&name(key), each),
            differs: *differs && !is_repaired,
            differed: *differs,
        });
        return (cells.collect(), each);
    };
    let each = (width / digests.len() as f64).min(CELL_WIDTH_MAX);
    let digits = Some(((each - 3.0) / DIGIT_WIDTH) as usize)
        .filter(|&digits| digits > 1)
        .unwrap_or(0);
    let shown = if is_repaired { repaired } else { digests };
    let cells = shown.iter().zip(digests).map(|(pair, old)| Cell {
        differed: old[0] != old[1],
        text: format!("{:016x}", pair[side])[..digits.min(8)].to_owned(),
        differs: pair[0] != pair[1],
    });
    (cells.collect(), each)
}

fn draw(Props { trees, names, .. }: &Props, step: usize, (width, height): Point) -> Html {
    let rows = trees.levels.len() + usize::from(!trees.leaf.is_empty());
    let pitch = (height - TOP - CELL_HEIGHT - 6.0) / (rows.max(3) - 1) as f64;
    let top = |level: usize| TOP + pitch * level as f64;
    let tree_width = (width - MIDDLE) / 2.0;
    let is_repaired = step > trees.levels.len();
    let mut shapes = Vec::new();
    for (side, centre) in [tree_width / 2.0, width - tree_width / 2.0]
        .into_iter()
        .enumerate()
    {
        shapes.push(label(
            "o-callout c-middle",
            (centre, 6.0),
            &shorten(&names[side], tree_width * 0.8),
        ));
        // The left and right of the first box that differs in the row above.
        let mut parent = None;
        for level in 0..rows {
            let (cells, each) = row(trees, level, side, tree_width, is_repaired);
            let edge = |index: usize| centre + each * (index as f64 - cells.len() as f64 / 2.0);
            let y = top(level);
            let is_reached = level <= step;
            if let Some((left, right)) = parent {
                let above = y - pitch + CELL_HEIGHT;
                shapes.push(polyline(
                    if is_reached && !is_repaired {
                        "m-descent"
                    } else {
                        "o-well"
                    },
                    [
                        (left, above),
                        (right, above),
                        (edge(cells.len()), y),
                        (edge(0), y),
                    ],
                ));
            }
            for (index, cell) in cells.iter().enumerate() {
                let class = match cell.differs {
                    _ if !is_reached => "c-well",
                    true => "m-differs",
                    false => "m-equal",
                };
                shapes.push(rect(class, (edge(index) + 0.5, y), each - 1.0, CELL_HEIGHT));
                if is_reached && !cell.text.is_empty() {
                    shapes.push(label(
                        "o-small c-strong c-middle",
                        (edge(index) + each / 2.0, y + 8.0),
                        &cell.text,
                    ));
                }
            }
            parent = cells
                .iter()
                .position(|cell| cell.differed)
                .map(|index| (edge(index), edge(index + 1)));
        }
    }
    let figures = (0..rows).flat_map(|index| {
        let level = trees.levels.get(index);
        let name = match level {
            None => "keys in a leaf".to_owned(),
            Some(_) if index == 0 => "root".to_owned(),
            Some(level) => format!("{} hashes", count(level.hashes.into())),
        };
        let result = level
            .filter(|_| index <= step)
            .map(|level| match is_repaired {
                true => "repaired".to_owned(),
                false => format!("{} of {} ≠", level.differing, level.compared),
            });
        [
            label("o-small c-middle", (width / 2.0, top(index) + 3.0), &name),
            label(
                "o-small o-pinned c-strong c-middle",
                (width / 2.0, top(index) + 14.0),
                &result.unwrap_or_default(),
            ),
        ]
    });
    let shapes = html! {
        <>
            <g translate="no">{ for shapes }</g>
            <g>{ for figures }</g>
        </>
    };
    drawing((width, height), None, shapes)
}
