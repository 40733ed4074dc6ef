"""Paths, commands and waits."""

import os
import re
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parents[3]
WORK = ROOT / "target/kubernetes"

# The last release. An image with this tag runs its build.
RELEASED = re.findall(r"(?m)^FROM \?= (\S+)", (ROOT / "Makefile").read_text("utf-8"))[0]

# The image tag of this checkout.
VERSION = re.findall(r"appVersion: (\S+)", (ROOT / "deploy/helm/concordkv/Chart.yaml").read_text("utf-8"))[0]

IS_SAMPLE = os.environ.get("AMOUNT") == "sample"

Json = dict[str, Any]


def run(*words: object, stdin: str = "") -> str:
    """Returns the output of a command that must succeed."""
    done = subprocess.run([str(word) for word in words], input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        shown = " ".join(str(word) for word in words)[-300:]
        raise AssertionError(f"{shown} exits with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout


def until[T](what: str, probe: Callable[[], T], seconds: float = 240) -> T:
    """Returns the first true result of `probe`. A failed assertion counts as false."""
    end = time.monotonic() + seconds
    while True:
        failure: object = ""
        try:
            if result := probe():
                return result
        except (AssertionError, OSError) as error:
            failure = error
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what}. {failure}")
        time.sleep(0.25)
