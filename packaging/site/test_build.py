"""Builds the site of a tiny manual."""

import os
import subprocess
from pathlib import Path

import pytest


def build(directory, page):
    for name, text in {
        "docs/README.md": "# Manual\n\n## Reference\n\n[Page](a.page.md)\n",
        "docs/a.page.md": f"# Page\n\n{page}\n",
        "client/README.md": "# Client\n\n## Add\n\n```go\nadd()\n```\n\n## Prose\n",
        "client/notes.txt": "```\n<script>alert(1)</script>\n",
        "client.md": "# Another client\n",
        "javadoc/index.html": "",
    }.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text)
    command = [Path(__file__).with_name("build.sh"), directory / "site", directory / "javadoc"]
    environment = os.environ | {"MANUAL_ROOT": str(directory)}
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


def test_linked_files_become_pages_and_code_has_no_links(tmp_path):
    ran = build(tmp_path, "[Notes](../client/notes.txt) and `[a](b.md)`\n\n```cpp\nrun([](int a) {});\n```")
    assert ran.returncode == 0, ran.stderr
    assert 'href="client/notes.txt.html"' in (tmp_path / "site/a.page.html").read_text()
    assert "&lt;script&gt;alert" in (tmp_path / "site/client/notes.txt.html").read_text()


@pytest.mark.parametrize(
    ("page", "named"),
    [
        ("[a](missing.md)", "missing.md"),
        ("[a](../..)", "../.."),
        ("[a](../client/README.md#missing)", "missing"),
        ("[a](#absent)", "absent"),
        ("[a](../client/README.md) [b](../client.md)", "same page"),
        ("[Go](../client/README.md#add) · [Go](../client/README.md#prose)", "#prose"),
    ],
)
def test_a_broken_link_fails_the_build(tmp_path, page, named):
    ran = build(tmp_path, page)
    assert ran.returncode == 1
    assert named in ran.stderr
    assert not (tmp_path / "site").exists()
