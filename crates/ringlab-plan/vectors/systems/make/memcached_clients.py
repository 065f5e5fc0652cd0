"""Dalli and pymemcache from Debian, asked without a server."""

from . import asker, vector
from .install import apt


def make():
    dalli, pymemcache, _ = apt("ruby-dalli", "python3-pymemcache", "ruby")
    command = ["ruby", asker.FOLDER / "dalli.rb"]
    for topology, nodes in vector.topologies().items():
        owners = asker.ask([*command, 1], nodes)
        vector.write("dalli", topology, f"Dalli {dalli}: default options", nodes, owners)
    nodes = vector.topologies()["weighted"]
    owners = [line.split() for line in asker.ask([*command, 2], nodes)]
    vector.write("dalli", "first2", f"Dalli {dalli}: the owner, then its failover", nodes, owners, 2)
    for topology, nodes in vector.topologies(weighted=False).items():
        owners = asker.ask(["/usr/bin/python3", asker.FOLDER / "pymemcache_client.py"], nodes)
        what = f"pymemcache {pymemcache}: HashClient with str keys"
        vector.write("pymemcache", topology, what, nodes, owners)
