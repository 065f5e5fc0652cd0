"""Graphite's carbon-relay and carbon-c-relay from Debian."""

import re

from . import asker, keys, process, vector
from .install import apt, run

# Forty destinations have 4,000 of the 65,536 positions, so over a hundred points collide. They are
# not in sorted order, because the relays break such ties differently.
TOPOLOGIES = {
    "hosts": [f"127.0.0.{host}:2004" for host in (3, 1, 2, 10, 5)],
    "instances": [
        f"127.0.0.{host * 7 % 20 + 1}:{port}:{letter}{host}"
        for host in range(20)
        for port, letter in [(2104, "b"), (2004, "a")]
    ],
}


def make():
    carbon, relay = apt("graphite-carbon", "carbon-c-relay")
    command = ["/usr/bin/python3", asker.FOLDER / "carbon_router.py"]
    for topology, names in TOPOLOGIES.items():
        nodes = [vector.Node(name) for name in names]
        for kind in ["carbon_ch", "fnv1a_ch"]:
            owners = [line.split() for line in asker.ask([*command, kind, 2, 0], nodes)]
            vector.write(kind, topology, f"carbon {carbon}: {kind}, 2 replicas", nodes, owners, 2)
            what = f"carbon-c-relay {relay}: {kind} replication 2"
            vector.write(f"c-relay-{kind}", topology, what, nodes, c_relay(kind, names), 2)
    owners = [line.split() for line in asker.ask([*command, "carbon_ch", 3, 1], nodes)]
    what = f"carbon {carbon}: carbon_ch, 3 replicas, DIVERSE_REPLICAS"
    vector.write("carbon_ch", "diverse", what, nodes, owners, 3)


def c_relay(kind, names):
    """Asks the relay's test mode, which prints the route of each metric and opens no socket."""
    members = " ".join(re.sub(r"(:\d+):", r"\1=", name) for name in names)
    by_address = {":".join(name.split(":")[:2]): name for name in names}
    with process.folder() as place:
        file = place / "relay.conf"
        file.write_text(f"cluster c {kind} replication 2 {members} ;\nmatch * send to c;\n")
        lines = "".join(f"{key}\n" for key in keys.read())
        output = run(["carbon-c-relay", "-t", "-f", file], input=lines)
    routes = re.findall(rf"^    {kind}\(c\)\n +(\S+)\n +(\S+)$", output, re.MULTILINE)
    return [[by_address[address] for address in route] for route in routes]
