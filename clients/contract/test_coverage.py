"""Each public call of a client has a case in the model test, or a stated exemption."""

from pathlib import Path

import pytest

import test_model  # noqa: F401 (its cases fill COVERED)
from model import COVERED
from servers import ROOT


def problems(calls, table):
    rows = [[*line.split("\t"), "", ""][:3] for line in table.splitlines() if line and not line.startswith("#")]
    names = [name for name, _, _ in rows]
    types = {call: call.rpartition(".")[0] + ".*" for call in calls}
    yield from (f"{call} has no row" for call in calls if call not in names and types[call] not in names)
    for name, kind, detail in rows:
        if names.count(name) > 1:
            yield f"{name} has several rows"
        if name not in calls and not (kind == "admin" and name in types.values()):
            yield f"{name} is no public call"
        if kind == "command":
            yield from (f"{name}: no case covers `{each}`" for each in detail.split(" ") if each not in COVERED)
        elif kind == "test":
            path, _, test = detail.partition(" ")
            if not (test and (ROOT / path).is_file() and test in (ROOT / path).read_text()):
                yield f"{name}: there is no test `{detail}`"
        elif kind not in ("local", "admin"):
            yield f"{name} has the unknown kind `{kind}`"


def test_each_public_call_is_covered(do):
    language, *calls = do("calls")
    assert calls
    found = [*problems(calls, (Path(__file__).parent / f"calls/{language}.tsv").read_text())]
    assert not found, "\n".join([f"calls/{language}.tsv:", *found])


@pytest.mark.parametrize(
    ("table", "problem"),
    [
        ("", "A.get has no row"),
        ("A.get\tlocal\nA.old\tlocal", "A.old is no public call"),
        ("A.get\tlocal\nA.get\tadmin", "A.get has several rows"),
        ("A.*\tlocal", "A.* is no public call"),
        ("A.get\tcommand\tget interrupt", "A.get: no case covers `interrupt`"),
        ("A.get\tcommand", "A.get: no case covers ``"),
        ("A.get\ttest\tLICENSE a_missing_test", "A.get: there is no test `LICENSE a_missing_test`"),
        ("A.get\tlater", "A.get has the unknown kind `later`"),
    ],
)
def test_a_wrong_table_is_reported(table, problem):
    assert set(problems(["A.get"], table)) == {problem}
