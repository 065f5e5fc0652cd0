"""Prints each key's server under pymemcache. The arguments are nodes as host:port=weight."""

import sys

from pymemcache.client.hash import HashClient

client = HashClient([argument.partition("=")[0] for argument in sys.argv[1:]])
for key in sys.stdin.read().splitlines():
    print("%s:%d" % client._get_client(key).server)
