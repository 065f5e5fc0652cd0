"""The partitioners of Kafka clients, called without a broker."""

import ctypes
import os

from . import asker, keys, vector
from .install import PLACE, apt, npm, run

KAFKAJS = "2.2.4"
COUNTS = [7, 12, 48]


def make():
    rdkafka, sarama, _ = apt("librdkafka1", "golang-github-shopify-sarama-dev", "golang-go")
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
        java = librdkafka("murmur2_random", count)
        if java != asker.ask([*kafkajs, "DefaultPartitioner"], nodes, cwd=place):
            raise SystemExit("the two ports of the Java partitioner disagree")
        legacy = asker.ask([*kafkajs, "LegacyPartitioner"], nodes, cwd=place)
        for name, what, owners in [
            ("java", f"librdkafka {rdkafka}: murmur2_random; KafkaJS {KAFKAJS} agrees", java),
            ("librdkafka", f"librdkafka {rdkafka}: consistent_random", librdkafka("consistent_random", count)),
            ("sarama", f"Sarama {sarama}: NewHashPartitioner", asker.ask([binary], nodes)),
            ("kafkajs-legacy", f"KafkaJS {KAFKAJS}: LegacyPartitioner", legacy),
        ]:
            vector.write(f"kafka-{name}", count, what, nodes, owners)


def librdkafka(partitioner, count):
    function = getattr(ctypes.CDLL("librdkafka.so.1"), f"rd_kafka_msg_partitioner_{partitioner}")
    encoded = [key.encode() for key in keys.read()]
    return [str(function(None, key, ctypes.c_size_t(len(key)), count, None, None)) for key in encoded]
