"""Derives the site's navigation from the tables of contents in `docs/README.md`."""

import re
from pathlib import PurePosixPath

from pages import HOME, Manual

Entry = str | dict[str, "str | list[Entry]"]
_LINK = re.compile(r"\[([^]]+)\]\(([^)#:]+)\)")


def navigation(manual: Manual) -> list[Entry]:
    """Returns a section for each heading, with the pages that its text names first. A page is listed once."""
    listed: set[PurePosixPath] = set()

    def entries(text: str) -> list[Entry]:
        found: list[Entry] = []
        for label, path in _LINK.findall(text):
            source = manual.resolve(HOME, path)
            if source not in listed:
                listed.add(source)
                found.append(_entry(manual, label, source))
        return found

    start, *parts = re.split(r"(?m)^## (.*)$", manual.text(HOME))
    sections: dict[str, list[Entry]] = {"Start": [{"Contents": "index.md"}, *entries(start)]}
    sections |= {name: entries(text) for name, text in zip(parts[::2], parts[1::2], strict=True)}
    sections["Reference"].append({"Javadoc": "javadoc/index.html"})
    return [{name: pages} for name, pages in sections.items()]


def _entry(manual: Manual, label: str, source: PurePosixPath) -> Entry:
    place = str(manual.place(source))
    if not manual.is_folder(source):
        return {label.replace("`", ""): place}
    files = (_entry(manual, name, file) for name, file in manual.entries(source))
    return {label: [{"Index": place}, *files]}
