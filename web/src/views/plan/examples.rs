//! A small made-up topology for each system.

/// Each example's label and text.
pub(super) const EXAMPLES: [(&str, &str); 10] = [
    ("Simulated cluster", ""),
    ("nginx", include_str!("examples/nginx.conf")),
    ("HAProxy", include_str!("examples/haproxy.cfg")),
    ("Envoy", include_str!("examples/envoy.yaml")),
    ("twemproxy", include_str!("examples/twemproxy.yml")),
    ("Redis Cluster", include_str!("examples/redis.txt")),
    ("Cassandra", include_str!("examples/cassandra.txt")),
    ("Kafka", include_str!("examples/kafka.txt")),
    ("Graphite", include_str!("examples/graphite.conf")),
    ("Node list", include_str!("examples/nodes.csv")),
];

/// Returns the index of the example with this text.
pub(super) fn find(text: &str) -> Option<usize> {
    EXAMPLES
        .iter()
        .position(|(_, example)| example.trim() == text.trim())
}

/// Returns the partitioner of the Kafka example's producers, if this is its text.
pub(super) fn partitioner(text: &str) -> Option<String> {
    let (label, _) = EXAMPLES[find(text)?];
    (label == "Kafka").then(|| "kafka-java".to_owned())
}
