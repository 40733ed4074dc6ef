"""The pages of the site: `docs/README.md`, and all that its links reach in the checkout."""

import os
from collections import deque
from pathlib import Path, PurePosixPath

from markup import ManualError, fenced, replace_links, title, with_classic_lists
from tabs import with_tabs

HOME = PurePosixPath("docs/README.md")
IMAGES = {".png", ".svg"}
_LEXERS = {".mts": "ts", ".tsv": "text", "": "text"}
_UNSEARCHED = "---\nsearch:\n  exclude: true\n---\n\n"


class Manual:
    """Converts files and folders of a checkout. All their paths are relative to its root."""

    def __init__(self, root: Path) -> None:
        self._root = root.resolve()

    def convert(self) -> dict[PurePosixPath, bytes]:
        """Returns the content of each page and image by its place in the site's sources."""
        converted: dict[PurePosixPath, bytes] = {}
        sources: dict[PurePosixPath, PurePosixPath] = {}
        waiting = deque([HOME])
        while waiting:
            source = waiting.popleft()
            place = self.place(source)
            if sources.setdefault(place, source) != source:
                raise ManualError(f"{source} and {sources[place]} would be the same page: rename one")
            if place not in converted:
                try:
                    converted[place] = self._content(source, waiting)
                except ManualError as error:
                    raise ManualError(f"{source}: {error}") from None
        return converted

    def place(self, source: PurePosixPath) -> PurePosixPath:
        """Returns where `source` is in the site's sources. The content of `docs` is at the top."""
        if source == PurePosixPath("README.md"):
            return PurePosixPath("overview.md")
        place = source.relative_to("docs") if source.is_relative_to("docs") else source
        if self.is_folder(source):
            return place.with_suffix(".md")
        if source.name == "README.md":
            return place.with_name("index.md") if source == HOME else place.parent.with_suffix(".md")
        return place if source.suffix in {".md", *IMAGES} else place.with_name(place.name + ".md")

    def resolve(self, page: PurePosixPath, path: str) -> PurePosixPath:
        """Returns the file or folder that the link `path` on `page` names."""
        file = (self._root / (page if self.is_folder(page) else page.parent) / path).resolve()
        if not file.exists() or not file.is_relative_to(self._root):
            raise ManualError(f"the link {path} leads to no file of the checkout")
        readme = file / "README.md"
        return PurePosixPath((readme if readme.is_file() else file).relative_to(self._root).as_posix())

    def is_folder(self, source: PurePosixPath) -> bool:
        return (self._root / source).is_dir()

    def entries(self, folder: PurePosixPath) -> list[tuple[str, PurePosixPath]]:
        """Returns the title and the path of each file in `folder`."""
        files = sorted(folder / file.name for file in (self._root / folder).iterdir() if file.is_file())
        return [((title(self.text(file)) if file.suffix == ".md" else None) or file.name, file) for file in files]

    def text(self, source: PurePosixPath) -> str:
        return (self._root / source).read_text(encoding="utf-8")

    def _content(self, source: PurePosixPath, linked: deque[PurePosixPath]) -> bytes:
        if source.suffix in IMAGES:
            return (self._root / source).read_bytes()
        if self.is_folder(source):
            text = self._index(source)
        elif source.suffix == ".md":
            text = with_tabs(with_classic_lists(self.text(source)), self._root / source)
        else:
            language = _LEXERS.get(source.suffix, source.suffix[1:])
            return f"{_UNSEARCHED}# {source.name}\n\n`{source}`\n\n{fenced(self.text(source), language)}".encode()

        def from_page(place: PurePosixPath) -> str:
            return os.path.relpath(place, self.place(source).parent)

        def relink(link: str) -> str:
            path, mark, section = link.partition("#")
            if not path:
                return link
            linked.append(self.resolve(source, path))
            return from_page(self.place(linked[-1])) + mark + section

        text = replace_links(text, relink)
        # The theme would load this script from another host. Only pages with a diagram need its 3 MB.
        if "```mermaid\n" in text:
            text += f'\n<script src="{from_page(PurePosixPath("assets/mermaid.js"))}"></script>\n'
        return text.encode()

    def _index(self, folder: PurePosixPath) -> str:
        lines = [f"- [{name}]({file.name})\n" for name, file in self.entries(folder)]
        heading = folder.name.capitalize() if folder.is_relative_to("docs") else f"`{folder}`"
        return f"{_UNSEARCHED}# {heading}\n\n{''.join(lines)}"
