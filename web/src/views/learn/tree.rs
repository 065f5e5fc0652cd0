//! A Merkle tree of three levels, with the hashes that differ between two replicas marked.

use yew::prelude::*;

pub(super) fn draw(leaves: u32, fan_out: u32, differing: &[u32]) -> Html {
    let branches = leaves / fan_out;
    let differs = |branch| differing.iter().any(|leaf| leaf / fan_out == branch);
    let summary = format!(
        "{} of {branches} branches and {} of {leaves} leaves differ.",
        (0..branches).filter(|&branch| differs(branch)).count(),
        differing.len()
    );
    html! {
        <>
            <div class="hash-tree" role="img" aria-label={summary}>
                { hash("Root ", !differing.is_empty()) }
                <svg viewBox={format!("0 0 {} 1", 2 * branches)} preserveAspectRatio="none">
                    for branch in 0..branches {
                        <path class={tone(differs(branch))} d={format!("M{branches} 0L{} 1", 2 * branch + 1)} />
                    }
                </svg>
                <div class="hash-branches">
                    for branch in 0..branches {
                        <div>
                            { hash("", differs(branch)) }
                            <div class="hash-leaves">
                                for leaf in branch * fan_out..(branch + 1) * fan_out {
                                    <i class={tone(differing.contains(&leaf))} />
                                }
                            </div>
                        </div>
                    }
                </div>
            </div>
            <p class="lesson-legend"><i class="good" />{ "Leaf with equal hashes" }<i class="bad" />{ "Leaf that differs" }</p>
        </>
    }
}

fn hash(name: &str, differs: bool) -> Html {
    html! { <span class={classes!("hash", tone(differs))}>{ name }{ if differs { "≠" } else { "=" } }</span> }
}

const fn tone(differs: bool) -> &'static str {
    if differs { "bad" } else { "good" }
}
