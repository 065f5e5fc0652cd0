//! The faults that a test chooses.

use ringlab_core::kv::ReadOptions;
#[cfg(all(target_arch = "wasm32", target_os = "unknown"))]
use wasm_bindgen_test::wasm_bindgen_test as test;

use super::*;
use crate::engine::protocol::Setting;

#[test]
fn no_random_fault_ends_a_chosen_one() {
    let options = Options::new().nodes(3).seeds(3);
    simulate(
        options.faults([FaultKind::Crash, FaultKind::Partition]),
        async |sim| {
            let store = sim.connect("ada");
            sim.crash("node-1");
            sim.partition(["node-2"]);
            for _ in 0..40 {
                assert!(store.get("stock").await.is_err());
                sim.sleep(SECOND / 2).await;
            }
            Ok(())
        },
    );
}

#[test]
fn a_cut_fails_the_writes_that_need_its_link() {
    simulate(once().nodes(2).setting("n", 2), async |sim| {
        let store = sim.connect("ada");
        sim.cut("node-1", "node-2");
        assert!(store.put("stock", "7").await.is_err());
        sim.heal().await;
        store.put("stock", "7").await?;
        Ok(())
    });
}

#[test]
fn healing_repairs_a_replica_that_missed_a_write() {
    simulate(Options::new().nodes(3).seeds(3), async |sim| {
        let (store, start) = (sim.connect("ada"), sim.now());
        sim.crash("node-1");
        store.put("stock", "7").await?;
        sim.restart("node-1");
        sim.heal().await;
        assert!(sim.now() < start + 30 * SECOND);
        sim.partition(["node-2", "node-3"]);
        let alone = store.read_with("stock", ReadOptions::new().r(1)).await?;
        assert_eq!(alone.value()?, Some("7".into()));
        Ok(())
    });
}

#[test]
fn healing_waits_until_a_restarted_node_serves_reads() {
    simulate(once().nodes(3), async |sim| {
        let store = sim.connect("ada");
        store.put("stock", "7").await?;
        sim.crash("node-1");
        sim.partition(["node-2"]);
        assert!(store.get("stock").await.is_err());
        sim.restart("node-1");
        sim.heal().await;
        store.read_with("stock", ReadOptions::new().r(3)).await?;
        Ok(())
    });
}

#[test]
fn a_chosen_fault_leaves_the_settings_of_the_test_alone() {
    simulate(once().setting("anti-entropy", "off"), async |sim| {
        sim.crash("node-1");
        sim.heal().await;
        let settings = sim.run.with(|state| state.engine().settings());
        assert_eq!(
            [Setting::Gossip, Setting::AntiEntropy].map(|it| settings.get(it)),
            [1, 0]
        );
        Ok(())
    });
}

#[test]
fn keys_survive_the_replacement_of_every_node() {
    simulate(Options::new().nodes(2).seeds(2), async |sim| {
        let store = sim.connect("ada");
        store.increment("hits", 1).await?;
        assert_eq!([sim.add_node(), sim.add_node()], ["node-3", "node-4"]);
        sim.remove_node("node-1");
        sim.remove_node("node-2");
        store.increment("hits", 1).await?;
        sim.heal().await;
        let nodes = sim
            .run
            .with(|state| Vec::from_iter(state.engine().nodes().map(|it| it.id.0)));
        assert_eq!(nodes, [3, 4]);
        assert_eq!(store.increment("hits", 1).await?, 3);
        Ok(())
    });
}

#[test]
fn an_impossible_fault_says_why() {
    type Choose = fn(Simulation);
    let cases: [(Choose, &str); 3] = [
        (|sim| sim.cut("node-1", "node-1"), "two different nodes"),
        (
            |sim| {
                ["node-1", "node-2"]
                    .into_iter()
                    .for_each(|it| sim.remove_node(it))
            },
            "the last node",
        ),
        (
            |sim| sim.crash(&[sim.add_node(), sim.add_node()][1]),
            "node-4 starts only when",
        ),
    ];
    for (choose, text) in cases {
        let failure = try_simulate(once().nodes(2), async |sim| {
            choose(sim);
            Ok(())
        });
        let failure = failure.unwrap_err();
        assert!(failure.to_string().contains(text), "{failure}");
    }
}

#[test]
fn a_link_replays_the_chosen_faults() {
    let failure = try_simulate(once().faults([]), async |sim| {
        sim.add_node();
        sim.remove_node("node-5");
        sim.connect("ada").put("stock", "7").await?;
        sim.heal().await;
        sim.crash("node-1");
        sim.partition(["node-6"]);
        sim.cut("node-2", "node-3");
        sim.sleep(SECOND).await;
        sim.restart("node-1");
        Err("sold out".into())
    });
    let markers = replay(&failure.unwrap_err())
        .frame(&Watch::default())
        .series
        .unwrap()
        .markers;
    assert_eq!(
        Vec::from_iter(markers.iter().map(|marker| &marker.label)),
        [
            "Change 4 settings",
            "Add node-6",
            "Remove node-5",
            "Heal all faults",
            "Crash node-1",
            "Partition node-6",
            "Cut the link from node-2 to node-3",
            "Restart node-1",
            "The test fails",
        ]
    );
}
