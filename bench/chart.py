#!/usr/bin/env python3
"""Draws docs/internals/benchmarks.svg from the tables of docs/internals/benchmarks.md.

Each row of rates becomes a bar: SierraDB's first column, divided by the fastest other database.
"""

import math
import re
from collections.abc import Iterator, Sequence
from html import escape
from pathlib import Path
from typing import NamedTuple

PAGE = Path(__file__).parent.parent / "docs/internals/benchmarks.md"
WIDTH = 800
AXIS = 530
MAX_BAR = 130
LINE = 20
MIN_SPREAD = 0.025  # also of a figure without a range


class Bar(NamedTuple):
    section: str
    label: str
    peer: str
    ratio: float
    spread: float  # the sum of both databases' relative ranges

    @property
    def color(self) -> str:
        if abs(math.log(self.ratio)) < self.spread:
            return "#999999"
        return "#d55e00" if self.ratio < 1 else "#0072b2"


def read_bars(page: str) -> Iterator[Bar]:
    for section in page.split("\n## ")[1:]:
        for table in re.findall(r"(?:^\|.*\n)+", section, re.MULTILINE):
            header, _, *rows = ([cell.strip() for cell in line.strip("|").split("|")] for line in table.splitlines())
            peers = [column for column in range(1, len(header)) if not header[column].startswith("SierraDB")]
            for row in rows:
                if peers and header[1].startswith("SierraDB") and "/s" in header[0] + row[0]:
                    _, best = max((number(row[column]), column) for column in peers)
                    ratio = number(row[1]) / number(row[best])
                    spread = spread_of(row[1]) + spread_of(row[best])
                    yield Bar(section.splitlines()[0], row[0], header[best].split()[0], ratio, spread)


def spread_of(cell: str) -> float:
    percent = re.search(r"±(\d+)%", cell)
    return max(MIN_SPREAD, int(percent[1]) / 100 if percent else 0)


def number(cell: str) -> float:
    return float(cell.split()[0].replace(",", ""))


def text(x: float, y: int, content: str, weight: str = "normal") -> str:
    return f'<text x="{x:.0f}" y="{y}" font-weight="{weight}">{escape(content)}</text>'


def draw(bars: Sequence[Bar]) -> str:
    scale = MAX_BAR / max(abs(math.log(bar.ratio)) for bar in bars)
    y, section = LINE + 8, ""
    title = "SierraDB's throughput, relative to the fastest other database (logarithmic scale; ties in gray)"
    shapes = [text(16, y, title, "bold")]
    for bar in bars:
        if bar.section != section:
            y, section = y + LINE + 8, bar.section
            shapes.append(text(16, y, section, "bold"))
        y += LINE
        length = math.log(bar.ratio) * scale
        left = AXIS + min(length, 0)
        shapes.append(text(32, y, bar.label))
        shapes.append(f'<rect x="{left:.0f}" y="{y - 12}" width="{abs(length):.0f}" height="14" fill="{bar.color}"/>')
        shapes.append(text(AXIS + max(length, 0) + 6, y, f"{bar.ratio:.2f} \N{MULTIPLICATION SIGN} {bar.peer}"))
    return "\n".join(
        [
            f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" viewBox="0 0 {WIDTH} {y + LINE}"',
            '     font-family="sans-serif" font-size="13">',
            '<rect width="100%" height="100%" fill="white"/>',
            *shapes,
            f'<path d="M{AXIS} {2 * LINE + 12}V{y + 8}" stroke="#444"/>',
            "</svg>\n",
        ]
    )


if __name__ == "__main__":
    PAGE.with_suffix(".svg").write_text(draw(list(read_bars(PAGE.read_text("utf-8")))), "utf-8")
