"""Prints each metric's destinations under carbon-relay.

The arguments are the hash type, the replication factor, whether replicas are diverse (0 or 1), and
the nodes as destination=weight.
"""

import sys
from types import SimpleNamespace

from carbon.routers import ConsistentHashingRouter
from carbon.util import parseDestination

kind, copies, diverse, *nodes = sys.argv[1:]
settings = SimpleNamespace(
    ROUTER_HASH_TYPE=kind, REPLICATION_FACTOR=copies, DIVERSE_REPLICAS=diverse == "1"
)
router = ConsistentHashingRouter(settings)
names = {parseDestination(name): name for name in (node.partition("=")[0] for node in nodes)}
for destination in names:
    router.addDestination(destination)
for key in sys.stdin.read().splitlines():
    print(*(names[destination] for destination in router.getDestinations(key)))
