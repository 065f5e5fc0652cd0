"""The partitioners of Kafka clients, called without a broker."""

import ctypes
import os

from . import asker, keys, vector
from .install import PLACE, apt, conda, npm, run

KAFKAJS = "2.2.4"
# This Trino release bundles Apache's kafka-clients jar, which none of our registries offers alone.
TRINO, JAVA_CLIENT = "434", "3.6.0"
COUNTS = [7, 12, 48]


def make():
    rdkafka, sarama, *_ = apt("librdkafka1", "golang-github-shopify-sarama-dev", "golang-go", "openjdk-17-jdk-headless")
    trino = conda(f"trino-server={TRINO}") / "opt/trino-server"
    jars = [trino / f"plugin/kafka/kafka-clients-{JAVA_CLIENT}.jar", *trino.glob("lib/slf4j-api-*.jar")]
    producer = ["java", "-cp", ":".join(map(str, jars)), asker.FOLDER / "KafkaPartitioner.java"]
    place = npm(f"kafkajs@{KAFKAJS}")
    binary = PLACE / "sarama"
    go = os.environ | {
        "GO111MODULE": "off", "GOPATH": "/usr/share/gocode", "GOFLAGS": "", "CGO_ENABLED": "0",
        "GOCACHE": str(PLACE / "go-cache"),
    }
    run(["go", "build", "-o", binary, asker.FOLDER / "sarama.go"], env=go)
    for count in COUNTS:
        nodes = [vector.Node(str(partition)) for partition in range(count)]
        kafkajs = ["node", asker.FOLDER / "kafkajs.cjs"]
        java = asker.ask(producer, nodes)
        for port in librdkafka("murmur2_random", count), asker.ask([*kafkajs, "DefaultPartitioner"], nodes, cwd=place):
            if port != java:
                raise SystemExit("a port of the Java partitioner disagrees with it")
        legacy = asker.ask([*kafkajs, "LegacyPartitioner"], nodes, cwd=place)
        for name, what, owners in [
            ("java", f"kafka-clients {JAVA_CLIENT}: BuiltInPartitioner", java),
            ("librdkafka", f"librdkafka {rdkafka}: consistent_random", librdkafka("consistent_random", count)),
            ("sarama", f"Sarama {sarama}: NewHashPartitioner", asker.ask([binary], nodes)),
            ("kafkajs-legacy", f"KafkaJS {KAFKAJS}: LegacyPartitioner", legacy),
        ]:
            vector.write(f"kafka-{name}", count, what, nodes, owners)


def librdkafka(partitioner, count):
    function = getattr(ctypes.CDLL("librdkafka.so.1"), f"rd_kafka_msg_partitioner_{partitioner}")
    encoded = [key.encode() for key in keys.read()]
    return [str(function(None, key, ctypes.c_size_t(len(key)), count, None, None)) for key in encoded]
