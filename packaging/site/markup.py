"""Finds the parts of a Markdown text: links, headings and code blocks."""

import re
from collections.abc import Callable, Iterator

_FENCE = r"^ *```(?P<language>\w*)\n(?P<code>(?s:.*?))^ *```$"
# Code comes first in these patterns, so that nothing within it counts as a link or a heading.
_LINK = re.compile(rf'{_FENCE}|`[^`\n]+`|(?P<start>\]\(|<img src=")(?P<target>[^)"\s]+)', re.MULTILINE)
_PART = re.compile(rf"{_FENCE}|^(?P<level>#+) (?P<title>.*)", re.MULTILINE)


class ManualError(Exception):
    """A mistake in a page, which its author must correct."""


def replace_links(text: str, replace: Callable[[str], str]) -> str:
    """Replaces the target of each link and image, except for those on other hosts."""

    def replaced(found: re.Match[str]) -> str:
        target = found["target"]
        return found[0] if not target or re.match(r"[a-z]+:", target) else found["start"] + replace(target)

    return _LINK.sub(replaced, text)


def with_classic_lists(text: str) -> str:
    """Gives lists the form that the generator needs: a blank line before them, and an indentation of four spaces."""
    lines = [""]
    in_code = False
    # The width of the current item's marker; 0 outside of a list.
    marker = 0
    for line in text.split("\n"):
        item = None if in_code else re.match(r"(-|\d+\.) ", line)
        if item:
            if not marker and lines[-1]:
                lines.append("")
            marker = item.end()
        elif marker and line.startswith(" " * marker):
            line = "    " + line[marker:]
        elif line.startswith("```") or (line and not lines[-1]):
            marker = 0
        in_code ^= line.startswith("```")
        lines.append(line)
    return "\n".join(lines[1:])


def title(text: str) -> str | None:
    """Returns the first heading."""
    return next((part["title"] for part in _PART.finditer(text) if part["title"]), None)


def anchor(heading: str) -> str:
    """Returns the anchor that GitHub gives a heading."""
    return re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")


def code_blocks(text: str, section: str, language: str) -> Iterator[str]:
    """Returns the code in `language` between the heading with the anchor `section` and the next heading."""
    inside = False
    for part in _PART.finditer(text):
        if part["title"]:
            inside = anchor(part["title"]) == section
        elif inside and part["language"] == language:
            yield part["code"]


def fenced(code: str, language: str) -> str:
    """Returns a code block whose fence does not occur in the code."""
    fence = "`" * max([3, *(len(ticks) + 1 for ticks in re.findall("`+", code))])
    return f"{fence}{language}\n{code.rstrip()}\n{fence}\n"
