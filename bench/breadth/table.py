"""The table of all costs, and the list of the worst ratios."""

from collections.abc import Iterator
from typing import NamedTuple

from servers import SHARDS

CPU, CPU_MILLIS, MEMORY = "µs", "ms", "MiB"
WORST = 8


class Cost(NamedTuple):
    caller: float
    server: float | None


class Row(NamedTuple):
    feature: str
    size: int
    unit: str
    sharded: bool
    figure: str

    def __str__(self) -> str:
        size = f", {self.size:,} {self.unit}" if self.size > 1 else ""
        return f"{self.feature}{size}{f', {SHARDS} shards' if self.sharded else ''}"


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 10 else f"{value:.1f}"


class Table:
    def __init__(self, columns: list[str]) -> None:
        self._columns = columns
        self._costs: dict[Row, dict[str, Cost]] = {}
        self._references: dict[tuple[Row, str], Cost] = {}

    def add(self, row: Row, column: str, cost: Cost | None, reference: Cost | None = None) -> None:
        if cost:
            self._costs.setdefault(row, {})[column] = cost
        if reference:
            self._references[row._replace(sharded=False), column] = reference

    def _cell(self, row: Row, column: str) -> str:
        reference = self._references.get((row._replace(sharded=False), column)) or (None, None)
        parts = zip(self._costs[row].get(column) or (), reference, strict=False)
        return " / ".join(
            number(ours) + (f" ({ours / theirs:.1f})" if theirs else "") for ours, theirs in parts if ours is not None
        )

    def _ratios(self, row: Row, column: str, other: Cost | None, divisor: int = 1) -> Iterator[tuple[float, str]]:
        for side, ours, theirs in zip(Cost._fields, self._costs[row][column], other or (), strict=False):
            # The server idles for most of the time of a short command.
            if ours and theirs and (column, side, row.figure) != ("CLI", "server", CPU):
                yield ours / theirs / divisor, f"{row}, {row.figure} | {column} | {side}"

    def _comparisons(self) -> dict[str, list[tuple[float, str]]]:
        etcd: list[tuple[float, str]] = []
        shards: list[tuple[float, str]] = []
        growth: list[tuple[float, str]] = []
        for row, costs in self._costs.items():
            for column in costs:
                single = self._costs.get(row._replace(sharded=False), {}).get(column)
                small = self._costs.get(row._replace(size=row.size // 10), {}).get(column)
                if row.sharded:
                    shards += self._ratios(row, column, single)
                else:
                    etcd += self._ratios(row, column, self._references.get((row, column)))
                growth += self._ratios(row, column, small if row.size else None, 10)
        return {"with etcd": etcd, "of one shard": shards, "of ten small inputs": growth}

    def print(self) -> None:
        print(f"| caller / server (ratio to etcd) | unit | {' | '.join(self._columns)} |")
        print(f"|---|---|{'---:|' * len(self._columns)}")
        order = list(dict.fromkeys(row.feature for row in self._costs))
        for row in sorted(self._costs, key=lambda row: (order.index(row.feature), row.figure, row.sharded, row.size)):
            print(f"| {row} | {row.figure} | {' | '.join(self._cell(row, column) for column in self._columns)} |")
        print("\n| the worst ratios | interface | process | against the cost | ratio |\n|---|---|---|---|---:|")
        for against, ratios in self._comparisons().items():
            # One line for each feature, so that it does not hide all others.
            worst = {text.split(",")[0]: (ratio, text) for ratio, text in sorted(ratios)}
            for ratio, text in sorted(worst.values(), reverse=True)[:WORST]:
                print(f"| {text} | {against} | {ratio:.1f} |")
