"""Shows examples in tabs, one for each language.

A paragraph such as `[Java](a.md#add) · [Go](b.md#add)` becomes a set of tabs. Each one has the code blocks of the
linked section, or the whole linked source file. So an example stands only in its client's page, where tests run it.
"""

import re
import textwrap
from pathlib import Path

from markup import ManualError, code_blocks, fenced

LANGUAGES = {"Java": "java", "Python": "python", "TypeScript": "ts", "Go": "go", "C++": "cpp"}
_LINK = rf"\[({'|'.join(map(re.escape, LANGUAGES))})\]\(([^)]+)\)"
_PARAGRAPH = re.compile(rf"(?<=\n\n){_LINK}(?: ·\s{_LINK})+(?=\n\n|\n?\Z)")


def with_tabs(text: str, page: Path) -> str:
    """Replaces the paragraphs of example links in `text`, which is the content of the file `page`."""
    return _PARAGRAPH.sub(lambda found: "\n".join(_tab(page, *link) for link in re.findall(_LINK, found[0])), text)


def _tab(page: Path, name: str, link: str) -> str:
    path, _, section = link.partition("#")
    file = page.parent / path if path else page
    if not file.is_file():
        raise ManualError(f"the link {link} leads to no file")
    text = file.read_text(encoding="utf-8")
    examples = list(code_blocks(text, section, LANGUAGES[name])) if file.suffix == ".md" else [text]
    if not examples:
        raise ManualError(f"the link {link} leads to no section with an example in {name}")
    parts = [fenced(code, LANGUAGES[name]) for code in examples]
    if file.suffix == ".md":
        parts.append(f"[More about this example]({link})\n")
    return f'=== "{name}"\n\n' + textwrap.indent("\n".join(parts), "    ")
