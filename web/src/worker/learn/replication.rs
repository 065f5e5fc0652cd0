//! Lessons on one key with three replicas.

use ringlab_sim::engine::protocol::{Answer, Fault, StepKind, User};

use super::sandbox::{Sandbox, Setup, crash_label};
use super::script::{Answered, Script};
use crate::ui::text::plural;
use crate::wire::learn::{Item, Mark, NodeContents, Picture, node_name};

const THREE_REPLICAS: Setup<'_> = Setup {
    nodes: 3,
    virtual_nodes: 1,
    settings: &[],
    keys: 0,
};

pub(super) fn quorums(script: &mut Script) -> Answered {
    const KEY: &str = "colour";
    let cluster = &mut Sandbox::new(&THREE_REPLICAS);
    let mut nodes = cluster.nodes();
    let answer = cluster.put(User::Ada, KEY, "red");
    script.show(
        format!(
            "Writing “red” {}. {}",
            describe(&answer),
            freshness(cluster, KEY)
        ),
        with_messages(cluster, KEY),
    );

    let first = script.choose("The key has N = 3 replicas. A write waits for W = 2 of them and a read for R = 2, so one can be down. Pick one.", &nodes, crash_label)?;
    nodes.retain(|&node| node != first);
    cluster.crash(first);
    script.show(
        format!("{} is down. Its disk keeps the value.", node_name(first)),
        [replicas(cluster, KEY)],
    );

    script.wait(
        "Change the value while that replica cannot hear about it.",
        "Write “blue”",
    )?;
    let answer = cluster.put(User::Ada, KEY, "blue");
    script.show(
        format!(
            "Writing “blue” {}. {}",
            describe(&answer),
            freshness(cluster, KEY)
        ),
        with_messages(cluster, KEY),
    );

    let text = format!(
        "Now the worst case: {} comes back with the old value just as an up-to-date replica fails.",
        node_name(first)
    );
    let second = script.choose(&text, &nodes, crash_label)?;
    nodes.retain(|&node| node != second);
    cluster.restart(first);
    cluster.crash(second);
    script.show(
        format!(
            "{} is back and {} is down. {}",
            node_name(first),
            node_name(second),
            freshness(cluster, KEY)
        ),
        [replicas(cluster, KEY)],
    );

    script.wait(
        "The two running replicas disagree. Which value will a read return?",
        "Read the key",
    )?;
    let answer = cluster.get(User::Ben, KEY);
    script.show(
        format!("The read {}.{}", describe(&answer), read_repairs(cluster)),
        with_messages(cluster, KEY),
    );

    let third = script.choose("Any two replicas include one that took the write, and the newer version wins. What if only one is left?", &nodes, |node| format!("{} and read", crash_label(node)))?;
    // Read at once: after gossip has noticed, the coordinator would refuse without trying.
    cluster.apply(Fault::Crash(third));
    let answer = cluster.get(User::Ben, KEY);
    script.show(
        format!("The read {}.", describe(&answer)),
        with_messages(cluster, KEY),
    );
    Ok(())
}

pub(super) fn siblings(script: &mut Script) -> Answered {
    const KEY: &str = "cart";
    let cluster = &mut Sandbox::new(&THREE_REPLICAS);
    let mut show = |script: &mut Script, user: User, value: Option<&str>| {
        let (verb, answer) = match value {
            Some(value) => ("write", cluster.put(user, KEY, value)),
            None => ("read", cluster.get(user, KEY)),
        };
        script.show(
            format!("{user:?}’s {verb} {}.", describe(&answer)),
            with_messages(cluster, KEY),
        );
        answer
    };
    show(script, User::Ada, Some("bread"));
    show(script, User::Ben, None);

    script.wait("Ada and Ben share a shopping cart, and both have seen the same version of it. Ada edits it first.", "Ada adds milk")?;
    show(script, User::Ada, Some("bread, milk"));

    let item = script.choose("Ada’s write replaced the version she had seen. Ben still has the old cart on his screen, without the milk.", &["eggs", "tea"], |item| format!("Ben adds {item}"))?;
    show(script, User::Ben, Some(&format!("bread, {item}")));

    script.wait("A write carries a version vector: a summary of the writes its author had seen. Ben’s does not include Ada’s milk, so it cannot replace it.", "Ada reads the cart")?;
    let answer = show(script, User::Ada, None);

    script.wait(
        "The store cannot know how to combine two carts, but the application can: keep every item.",
        "Ada merges the carts",
    )?;
    let carts = values(&answer);
    let mut items: Vec<_> = carts.iter().flat_map(|cart| cart.split(", ")).collect();
    items.sort_unstable();
    items.dedup();
    show(script, User::Ada, Some(&items.join(", ")));
    show(script, User::Ben, None);
    Ok(())
}

fn values(answer: &Answer) -> Vec<String> {
    let Answer::Values(values) = answer else {
        return Vec::new();
    };
    values
        .iter()
        .map(|value| String::from_utf8_lossy(value).into_owned())
        .collect()
}

/// Completes a sentence whose subject is a request.
fn describe(answer: &Answer) -> String {
    match answer {
        Answer::Stored { beside: 0 } => "succeeded".to_owned(),
        Answer::Stored { beside } => format!(
            "was stored beside {}",
            plural((*beside).into(), "other version", "other versions")
        ),
        Answer::Values(_) => format!("returned “{}”", values(answer).join("” and “")),
        // The coordinator does not wait for a reply once it knows that it cannot get enough.
        Answer::QuorumUnreachable {
            needed,
            answered: 0,
        } => format!("failed: it needed {needed} replies, and too few replicas are running"),
        Answer::QuorumUnreachable { needed, answered } => {
            format!("failed: it needed {needed} replies and got {answered}")
        }
        Answer::Refused(_) | Answer::NoAnswer => "failed".to_owned(),
    }
}

fn freshness(cluster: &mut Sandbox, key: &str) -> String {
    let copies = cluster.copies(key);
    let current = copies.iter().filter(|copy| !copy.is_stale).count();
    format!(
        "{current} of {} replicas have the latest value.",
        copies.len()
    )
}

fn read_repairs(cluster: &Sandbox) -> String {
    let repaired = cluster
        .trace()
        .steps
        .iter()
        .flat_map(|step| match &step.what {
            StepKind::Repaired(nodes) => nodes.as_slice(),
            _ => &[],
        });
    repaired
        .map(|&node| format!(" It also repaired {}.", node_name(node)))
        .collect()
}

fn with_messages(cluster: &mut Sandbox, key: &str) -> [Picture; 3] {
    [
        cluster.journey(),
        replicas(cluster, key),
        cluster.messages(),
    ]
}

fn replicas(cluster: &mut Sandbox, key: &str) -> Picture {
    let mut copies = cluster.copies(key);
    copies.sort_by_key(|copy| copy.node);
    let nodes = copies.iter().map(|copy| {
        let mark = if copy.is_stale {
            Some(Mark::Stale)
        } else {
            (copy.versions.len() > 1).then_some(Mark::Sibling)
        };
        let values = copy
            .versions
            .iter()
            .filter_map(|version| version.value.as_deref());
        let items = values.map(|value| Item {
            text: String::from_utf8_lossy(value).into_owned(),
            mark,
        });
        NodeContents {
            node: copy.node,
            condition: copy.condition,
            items: items.collect(),
        }
    });
    Picture::Contents {
        title: format!("Each replica’s copy of “{key}”"),
        nodes: nodes.collect(),
    }
}
