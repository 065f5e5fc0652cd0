//! The lesson on how the news of a failure spreads.

use std::time::Duration;

use ringlab::ring::NodeId;
use ringlab_sim::engine::protocol::{Fault, Health};

use super::sandbox::{Sandbox, Setup, TICK, crash_label};
use super::script::{Answered, Script};
use crate::wire::learn::{PeerView, Picture, node_name};

const SUBJECT: NodeId = NodeId(8);

pub(super) fn failure_detection(script: &mut Script) -> Answered {
    let cluster = &mut Sandbox::new(&Setup {
        nodes: 8,
        virtual_nodes: 1,
        settings: &[],
        keys: 0,
    });
    let name = node_name(SUBJECT);
    let mut views = Views::new(cluster);
    let all = views.peers.len();
    views.run_until(cluster, |views| views.elapsed >= Duration::from_secs(2));
    views.show(
        script,
        format!(
            "{} of {all} peers believe that {name} is up.",
            views.count(Health::Up)
        ),
    );

    script.wait("Once a second, each node pings one peer and passes on what it has heard. Crash a node and run until one of them notices.", &crash_label(SUBJECT))?;
    cluster.apply(Fault::Crash(SUBJECT));
    views.mark("Crash");
    let mut seconds = views.run_until(cluster, |views| views.count(Health::Up) < all);
    views.show(
        script,
        format!(
            "{seconds:.1} s after the crash, {name} is suspected by {} of {all} peers.",
            views.count(Health::Suspect)
        ),
    );

    script.wait("A ping went unanswered, and so did the pings sent through other nodes. The suspicion now travels with ordinary gossip.", "Let the news spread")?;
    seconds += views.run_until(cluster, |views| views.count(Health::Up) == 0);
    views.show(
        script,
        format!(
            "{seconds:.1} s after the crash, {} of {all} peers have heard.",
            all - views.count(Health::Up)
        ),
    );

    script.wait(
        "The node might only be slow, so it gets a few seconds to deny the rumour.",
        "Wait for the timeout",
    )?;
    seconds += views.run_until(cluster, |views| views.count(Health::Down) == all);
    views.show(
        script,
        format!(
            "{seconds:.1} s after the crash, {} of {all} peers have declared {name} down.",
            views.count(Health::Down)
        ),
    );

    script.wait("A node that returns announces a higher incarnation number, which overrides everything said about it before.", &format!("Restart {name}"))?;
    let restart = views.elapsed + Duration::from_secs(2);
    views.run_until(cluster, |views| views.elapsed >= restart);
    cluster.apply(Fault::Restart(SUBJECT));
    views.mark("Restart");
    let seconds = views.run_until(cluster, |views| views.count(Health::Up) == all);
    views.show(
        script,
        format!(
            "{seconds:.1} s after the restart, {} of {all} peers believe that {name} is up.",
            views.count(Health::Up)
        ),
    );
    Ok(())
}

/// The history of every peer's view of [`SUBJECT`].
struct Views {
    elapsed: Duration,
    peers: Vec<PeerView>,
    events: Vec<(Duration, String)>,
}

impl Views {
    fn new(cluster: &mut Sandbox) -> Self {
        let nodes = cluster.nodes();
        let seen_by = cluster.details(SUBJECT).seen_by.into_iter();
        let peers = seen_by
            .filter(|(peer, _)| nodes.contains(peer))
            .map(|(peer, health)| PeerView {
                peer,
                changes: vec![(Duration::ZERO, health)],
            });
        Self {
            elapsed: Duration::ZERO,
            peers: peers.collect(),
            events: Vec::new(),
        }
    }

    /// Records the views as time passes, and returns the number of seconds.
    fn run_until(&mut self, cluster: &mut Sandbox, is_done: impl Fn(&Self) -> bool) -> f64 {
        let time = cluster.run_until(|cluster| {
            self.elapsed += TICK;
            for (peer, health) in cluster.details(SUBJECT).seen_by {
                let view = self.peers.iter_mut().find(|view| view.peer == peer);
                if let Some(view) = view.filter(|view| view.current() != health) {
                    view.changes.push((self.elapsed, health));
                }
            }
            is_done(self)
        });
        time.as_secs_f64()
    }

    fn mark(&mut self, event: &str) {
        self.events.push((self.elapsed, event.to_owned()));
    }

    fn count(&self, health: Health) -> usize {
        self.peers
            .iter()
            .filter(|view| view.current() == health)
            .count()
    }

    fn show(&self, script: &mut Script, result: String) {
        let title = format!("What each peer believes about {}", node_name(SUBJECT));
        script.show(
            result,
            [Picture::PeerViews {
                title,
                elapsed: self.elapsed,
                peers: self.peers.clone(),
                events: self.events.clone(),
            }],
        );
    }
}
