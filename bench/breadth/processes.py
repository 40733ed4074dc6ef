"""The CPU time and the memory of processes, as Linux reports them."""

import os
import subprocess
import time
from pathlib import Path
from typing import IO, NamedTuple

ROOT = Path(__file__).resolve().parents[2]
WORK = ROOT / "target/bench-breadth"

type Command = list[str | Path]


class Usage(NamedTuple):
    cpu_nanos: float
    peak_mib: float


class Running:
    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process
        self._files = Path(f"/proc/{process.pid}")
        self._compilers: dict[str, int] = {}

    def cpu_nanos(self) -> int:
        """The CPU time of all threads, also of those that ended."""
        return time.clock_gettime_ns(~self.process.pid << 3 | 2)  # What clock_getcpuclockid(3) returns on Linux.

    def warm_cpu_nanos(self) -> int:
        """The same, without the compilers of a JVM."""
        for task in (self._files / "task").iterdir():
            try:
                if "CompilerThre" in (task / "comm").read_text():
                    self._compilers[task.name] = int((task / "schedstat").read_text().split()[0])
            except FileNotFoundError, ProcessLookupError:
                continue  # The thread has ended.
        return self.cpu_nanos() - sum(self._compilers.values())

    def mib(self, name: str) -> float:
        """A size from the status of the process, such as `VmRSS`."""
        lines = (self._files / "status").read_text().splitlines()
        return next(int(line.split()[1]) for line in lines if line.startswith(name + ":")) / 1024

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def finish(process: subprocess.Popen[str], *codes: int) -> Usage:
    """Waits for a command, which must end with 0 or one of the `codes`."""
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode not in (0, *codes):
        raise subprocess.CalledProcessError(process.returncode, process.args)
    return Usage((usage.ru_utime + usage.ru_stime) * 1e9, usage.ru_maxrss / 1024)


def run(command: Command, text: str = "", errors: IO[str] | None = None) -> Usage:
    """Runs a command with a short input, and discards its output."""
    process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=errors, text=True)
    assert process.stdin
    process.stdin.write(text)
    process.stdin.close()
    return finish(process)
