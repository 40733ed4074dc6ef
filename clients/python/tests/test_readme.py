import os
import re
import subprocess
import sys
from pathlib import Path

from servers import OTHER_SERVER

PACKAGE = Path(__file__).resolve().parents[1]


def test_the_examples_print_their_comments(endpoints: list[str], secure: str, certificates: Path) -> None:
    page = (PACKAGE / "README.md").read_text(encoding="utf-8")
    if OTHER_SERVER:
        page = page[: page.index("## Keyspaces")]
    program = "\n".join(re.findall(r"(?s)```python\n(.*?)```", page))
    program = program.replace('"127.0.0.1:2379,127.0.0.1:22379,127.0.0.1:32379"', f"{endpoints}, timeout=60")
    program = program.replace("https://10.0.0.1:2379", secure)
    assert ":2379" not in re.sub(r":\d{5}", "", program)
    (file := certificates / "readme.py").write_text(program, encoding="utf-8")

    path = os.pathsep.join([str(PACKAGE / "src"), *filter(None, [os.environ.get("PYTHONPATH")])])
    variables = {**os.environ, "CONCORD_ENDPOINTS": ",".join(endpoints), "PYTHONPATH": path}
    run = subprocess.run([sys.executable, file], cwd=certificates, env=variables, capture_output=True, text=True)
    assert (run.stderr, run.stdout.splitlines()) == ("", re.findall(r"print\(.*\)  # (.*)", program))
    subprocess.run(
        [sys.executable, "-m", "mypy", "src", file], cwd=PACKAGE, env=os.environ | {"PYTHONPATH": ""}, check=True
    )
