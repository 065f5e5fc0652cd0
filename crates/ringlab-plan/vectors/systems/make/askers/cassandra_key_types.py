"""Prints a key type, a key as cqlsh shows it, and its token."""

from datetime import date, datetime
from uuid import UUID

from cassandra import cqltypes
from cassandra.metadata import Murmur3Token
from cassandra.query import SimpleStatement

ID = "4462ebfc-5f91-4ef0-9cfb-ac6e7687a66e"
TIME = "d2177dd0-eaa2-11de-a572-001b779c76e3"
KEYS = [
    ("text", "café", "café"),
    ("uuid", ID.upper(), UUID(ID)),
    ("timeuuid", TIME, UUID(TIME)),
    *((kind, str(n), n) for kind in ["tinyint", "smallint", "int", "bigint"] for n in [42, -7]),
    *(("varint", str(n), n) for n in [0, 127, 128, -128, -129, 10**30]),
    ("boolean", "True", True),
    ("float", "1.1", 1.1),
    ("double", "-2.5e3", -2.5e3),
    ("blob", "0xcafe00", b"\xca\xfe\x00"),
    ("inet", "192.0.2.1", "192.0.2.1"),
    ("inet", "2001:db8::1", "2001:db8::1"),
    *(("date", text, date.fromisoformat(text)) for text in ["2024-02-29", "1969-12-31", "2000-03-01"]),
    ("timestamp", "1700000000123", 1700000000123),
    *(
        ("timestamp", text, datetime.fromisoformat(text))
        for text in ["2024-03-01 12:30:05.250000+0000", "2024-03-01T12:30:05Z", "2024-03-01 00:30-05:30"]
    ),
    ("text,int", "eu:42", "eu", 42),
    ("text,text", r"a\:b:c", "a:b", "c"),
    ("uuid,date,bigint", f"{ID}:2024-02-29:9", UUID(ID), date(2024, 2, 29), 9),
    ("int,timestamp", "1:2024-03-01T12:30:05Z", 1, datetime(2024, 3, 1, 12, 30, 5)),
]

for kinds, text, *values in KEYS:
    parts = [cqltypes._cqltypes[kind].serialize(value, 4) for kind, value in zip(kinds.split(","), values)]
    statement = SimpleStatement("", routing_key=None)
    statement.routing_key = parts
    print(kinds, text, Murmur3Token.from_key(statement.routing_key).value, sep="\t")
