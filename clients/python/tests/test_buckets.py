from pathlib import Path
from urllib.parse import unquote_to_bytes

from concordkv._buckets import bucket_of
from concordkv.proto.concord.keyspaces_pb2 import Partitioning


def test_buckets_match_the_shared_vectors() -> None:
    lines = (Path(__file__).parents[2] / "contract/buckets.tsv").read_text().splitlines()
    vectors = [line.split("\t") for line in lines if not line.startswith("#")]
    assert vectors
    for kind, parts, key, end, _, bucket in vectors:
        found = bucket_of(Partitioning(input=kind, path_parts=int(parts)), unquote_to_bytes(key), unquote_to_bytes(end))
        assert found == (None if bucket == "-" else int(bucket)), (kind, parts, key, end)
