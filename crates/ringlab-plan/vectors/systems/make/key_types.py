"""Records the tokens that DataStax's driver gives to typed and composite partition keys."""

from . import asker, cassandra, keys
from .install import python, run


def make():
    interpreter = python(f"cassandra-driver=={cassandra.VERSION}")
    tokens = run([interpreter, asker.FOLDER / "cassandra_key_types.py"])
    (keys.FOLDER.parent / "topologies" / "cassandra-key-types.tsv").write_text(tokens)
