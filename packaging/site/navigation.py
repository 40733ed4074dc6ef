"""Derives the site's navigation from the tables of contents of the two books."""

import re
from pathlib import PurePosixPath

from pages import HOME, Manual

Entry = str | dict[str, "str | list[Entry]"]
_LINK = re.compile(r"\[([^]]+)\]\(([^)#:]+)\)")
_GROUP = re.compile(r"\| ([^|[]+) \|")


def navigation(manual: Manual) -> list[Entry]:
    """Returns a section for each heading of `docs/README.md`, with the pages that its text names first.

    A table row that starts with plain text is a group. A link to another table of contents adds its pages.
    """
    listed = {HOME}

    def links(page: PurePosixPath, line: str) -> list[Entry]:
        found: list[Entry] = []
        for label, path in _LINK.findall(line):
            source = manual.resolve(page, path)
            if source not in listed:
                listed.add(source)
                found.append(_entry(manual, label, source))
                if source.name == "README.md" and source.is_relative_to("docs"):
                    found += entries(source, manual.text(source))
        return found

    def entries(page: PurePosixPath, text: str) -> list[Entry]:
        found: list[Entry] = []
        for line in text.splitlines():
            group, pages = _GROUP.match(line), links(page, line)
            found += [{group[1]: pages}] if group and pages else pages
        return found

    start, *parts = re.split(r"(?m)^## (.*)$", manual.text(HOME))
    sections: dict[str, list[Entry]] = {"Start": [{"Contents": "index.md"}, *entries(HOME, start)]}
    sections |= {name: entries(HOME, text) for name, text in zip(parts[::2], parts[1::2], strict=True)}
    sections["Reference"].append({"Javadoc": "javadoc/index.html"})
    return [{name: pages} for name, pages in sections.items()]


def _entry(manual: Manual, label: str, source: PurePosixPath) -> Entry:
    place = str(manual.place(source))
    if not manual.is_folder(source):
        return {label.replace("`", ""): place}
    files = (_entry(manual, name, file) for name, file in manual.entries(source))
    return {label: [{"Index": place}, *files]}
