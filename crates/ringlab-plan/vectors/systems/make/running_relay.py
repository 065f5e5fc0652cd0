"""Where a running carbon-c-relay sends metrics. Its test mode neither cleanses names nor cuts off tags."""

import contextlib
import json
import socket
import threading
from pathlib import Path

from . import process
from .install import apt

FILE = Path(__file__).parents[2] / "topologies" / "c-relay-routes.json"
PORT = 19100
PORTS = range(19001, 19006)
# A destination has received everything once it has been silent for this long.
QUIET_SECONDS = 3

NAMES = [
    pattern.replace("@", str(number))
    for pattern in [
        "sys.web@.load", "app.Shop@.cart.hits", "test.@", "sys.cpu;host=web@", "app.x@.;a=b",
        ".sys..disk@...free.", "app.café/@%", "app.a-b_c:d#@", "sys.web@.a\\b",
    ]
    for number in range(8)
]


def cluster(kind, instances="abcde"):
    members = [f"127.0.0.1:{port}{f'={name}' if name else ''}" for port, name in zip(PORTS, instances)]
    return f"cluster c {kind} {' '.join(members)};\n"


RING = cluster("fnv1a_ch")
ALL = "match * send to c;\n"
CONFIGS = [
    cluster("carbon_ch replication 2") + ALL,
    RING + ALL,
    cluster("jump_fnv1a_ch replication 3", "dbeac") + ALL,
    cluster("jump_fnv1a_ch replication 2", ["10", "9", "1", "20", "3"]) + ALL,
    cluster("jump_fnv1a_ch", [""] * 5) + ALL,
    cluster("jump_fnv1a_ch", ["", "b", "", "a", ""]) + ALL,
    RING + "match ^sys\\. hits$ send to c stop;\n",
    RING + "match ^test send to blackhole;\n" + ALL,
    RING + "match host ^app\\.[[:upper:]][a-z]+[0-3] send to blackhole stop;\n" + ALL,
    RING + 'match "^(sys|test)\\.[^\\.]*[1-4]" validate [0-9]+\\ [0-9]+$ else drop send to c;\n',
    RING + "match * validate [0-9]+\\ [0-9]+$ else drop;\n" + ALL,
    RING + "rewrite ^app\\.([A-Za-z]+)([0-9])\\.(.+)$ into \\_1.\\2.\\^.3;\nrewrite web into host;\n" + ALL,
    RING + "rewrite ^test into sys;\nmatch ^sys send to c;\nrewrite ^sys into old;\n",
    RING + "match ^sys\\.([a-z]+) route using \\1 send to c stop;\n" + ALL,
    RING + "aggregate ^sys every 600 seconds expire after 900 seconds compute sum write to total send to c stop;\n" + ALL,
]


def receive(listener, routes):
    with contextlib.suppress(TimeoutError), listener.accept()[0] as connection:
        connection.settimeout(QUIET_SECONDS)
        for line in connection.makefile("rb"):
            routes[int(line.split()[-1])].append(PORTS.index(listener.getsockname()[1]))


def record(config):
    """Returns the destinations of each name, whose index travels as the timestamp."""
    routes = [[] for _ in NAMES]
    with contextlib.ExitStack() as stack:
        place = stack.enter_context(process.folder())
        listen = f"listen type linemode 127.0.0.1:{PORT} proto tcp;\n"
        (place / "relay.conf").write_text(listen + config)
        threads = []
        for port in PORTS:
            listener = stack.enter_context(socket.create_server(("127.0.0.1", port)))
            listener.settimeout(QUIET_SECONDS)
            threads.append(threading.Thread(target=receive, args=(listener, routes)))
        stack.enter_context(process.running(["carbon-c-relay", "-f", "relay.conf", "-w", 1], PORT, place))
        with socket.create_connection(("127.0.0.1", PORT)) as sender:
            sender.sendall("".join(f"{name} 1 {index}\n" for index, name in enumerate(NAMES)).encode())
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    return " ".join("".join(map(str, sorted(route))) or "-" for route in routes)


def make():
    apt("carbon-c-relay")
    cases = [{"config": config, "routes": record(config)} for config in CONFIGS]
    FILE.write_text(json.dumps({"names": NAMES, "cases": cases}, indent=1) + "\n")
