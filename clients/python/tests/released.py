"""Fails if the package breaks a released API. The argument is a directory that clients/released.sh fills.

The command `griffe check` does the same, but it creates branches and prunes worktrees in the user's repository.
"""

import sys
from pathlib import Path

import griffe

INTERNAL_PARAMETERS = ("calls", "inner", "receiver", "runs")
REMEDY = "Break a documented name only where users gain, with the upgrade step in the changelog."


def load(client: Path) -> griffe.Object | griffe.Alias:
    package = griffe.load(client / "src/concordkv", resolve_aliases=True, allow_inspection=False)
    for module in package.modules.values():
        for owner in module.members.values():
            if isinstance(owner, griffe.Class):
                adapt(owner)
    return package


def adapt(owner: griffe.Class) -> None:
    # `class Name[T]` has this base without naming it.
    if owner.type_parameters:
        owner.bases.append("typing.Generic")
    for name, member in list(owner.members.items()):
        match member:
            # Only the client can call a constructor that takes one of its internal objects.
            case griffe.Function(name="__init__") if any(each in member.parameters for each in INTERNAL_PARAMETERS):
                member.public = False
            # `get = blocking(AsyncClient.get)` has the parameters of the method that it wraps.
            case griffe.Attribute(value=griffe.ExprCall(arguments=[griffe.ExprAttribute() as method])):
                owner.set_member(name, griffe.Alias(name, method.canonical_path))


if __name__ == "__main__":
    released = Path(sys.argv[1]).resolve()
    current = load(Path(__file__).resolve().parent.parent)
    breaks = [each.explain() for each in griffe.find_breaking_changes(load(released / "clients/python"), current)]
    if breaks:
        sys.exit("\n".join([*breaks, f"The Python client breaks the API of commit {released.name}. {REMEDY}"]))
