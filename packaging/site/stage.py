"""Writes the sources and the configuration from which Zensical builds the site.

Usage: stage.py CHECKOUT DIRECTORY VERSION
"""

import json
import sys
from pathlib import Path

from markup import ManualError
from navigation import navigation
from pages import Manual


def stage(checkout: Path, directory: Path, version: str) -> None:
    manual = Manual(checkout)
    for place, content in manual.convert().items():
        file = directory / "pages" / place
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    settings = Path(__file__).with_name("zensical.yml").read_text(encoding="utf-8")
    # JSON is valid YAML.
    generated = f"site_name: ConcordKV {version}\ncopyright: MIT License\nnav: {json.dumps(navigation(manual))}\n"
    (directory / "mkdocs.yml").write_text(settings + generated, encoding="utf-8")


if __name__ == "__main__":
    try:
        stage(Path(sys.argv[1]), Path(sys.argv[2]), sys.argv[3])
    except ManualError as error:
        sys.exit(str(error))
