use super::*;

fn safe(min_replicas: u32) -> Settings {
    Settings {
        address: Address::parse("a:1").unwrap(),
        has_aof: true,
        evicts: false,
        needs_replicas: min_replicas > 0,
        config: Some(Config {
            syncs_always: true,
            syncs_during_rewrites: true,
            min_replicas,
        }),
    }
}

fn refusal(node: &Settings, nodes: Option<u32>, change: fn(&mut Options)) -> String {
    let (mut findings, mut options) = (Findings::default(), Options::new(""));
    change(&mut options);
    findings.judge(node, nodes, &options);
    assert_eq!(
        findings.refusal(Surface::Http).is_some(),
        !findings.warnings().is_empty()
    );
    findings.refusal(Surface::Http).unwrap_or_default()
}

#[test]
fn the_minimum_is_half_of_the_nodes_outside_a_cluster() {
    for (nodes, minimum) in [(2, 1), (3, 1), (4, 2), (5, 2)] {
        let judge = |minimum| refusal(&safe(minimum), Some(nodes), |_| {});
        assert_eq!(judge(minimum), "");
        let refusal = judge(minimum - 1);
        assert!(refusal.contains(&format!("SET min-replicas-to-write {minimum}\n")));
        assert_eq!(refusal.contains("--backend-w 1"), nodes == 2);
    }
    assert_eq!(refusal(&safe(0), Some(1), |_| {}), "");
    assert_eq!(refusal(&safe(0), None, |_| {}), "");
    assert_eq!(refusal(&safe(0), Some(3), |options| options.w = 1), "");
}

#[test]
fn a_minimum_without_a_lag_does_not_count() {
    let mut node = safe(1);
    node.needs_replicas = false;
    assert!(refusal(&node, Some(3), |_| {}).contains("min-replicas-max-lag 10"));
}

#[test]
fn vouching_covers_only_what_cannot_be_checked() {
    let mut node = safe(1);
    node.config = None;
    assert!(refusal(&node, Some(3), |_| {}).contains("--backend-trust-settings"));
    let vouch = |options: &mut Options| options.trust_settings = true;
    assert_eq!(refusal(&node, Some(3), vouch), "");

    (node.has_aof, node.evicts, node.needs_replicas) = (false, true, false);
    let refusal = refusal(&node, Some(3), vouch);
    assert_eq!(refusal.matches("CONFIG SET").count(), 3, "{refusal}");
}
