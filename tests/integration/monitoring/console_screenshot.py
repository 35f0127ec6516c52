"""Takes the manual's picture of the actor console, from three members on loopback. It is not a test.

    console_screenshot.py DAEMON CLI SVG
"""
import base64
import html
import os
import pathlib
import re
import secrets
import sys
import time
from collections.abc import Iterator
from typing import NamedTuple, Self

import _paths  # noqa: F401
from cluster_harness import STEADY, Cluster
from console_terminal import Terminal
from harness import USER, Workplace

COLUMNS, LINES = 120, 24
LOAD_SECONDS = 15
CELL_WIDTH, CELL_HEIGHT, MARGIN = 8, 18, 12
FOREGROUND, BACKGROUND = "#d8dee4", "#14181d"
PALETTE = [BACKGROUND, "#ff7b72", "#56d364", "#e3b341", "#79c0ff", "#d2a8ff", "#56d4dd", FOREGROUND]


class Style(NamedTuple):
    color: str = FOREGROUND
    bold: bool = False
    dim: bool = False
    reverse: bool = False

    def after(self, code: int) -> Self:
        """Applies one parameter of an SGR escape sequence."""
        if 30 <= code <= 37:
            return self._replace(color=PALETTE[code - 30])
        return {0: Style(), 1: self._replace(bold=True), 2: self._replace(dim=True), 7: self._replace(reverse=True),
                39: self._replace(color=FOREGROUND), 49: self}[code]


def runs(screen: str) -> Iterator[tuple[int, int, str, Style]]:
    """Each piece of text in one style, with its line and column."""
    style = Style()
    for row, line in enumerate(screen.splitlines()):
        column = 0
        for codes, text in re.findall(r"\x1b\[([\d;]*)m|([^\x1b]+)", line):
            if text:
                yield row, column, text, style
                column += len(text)
            else:
                for code in codes.split(";"):
                    style = style.after(int(code or 0))


def svg(screen: str) -> str:
    width, height = COLUMNS * CELL_WIDTH + 2 * MARGIN, LINES * CELL_HEIGHT + 2 * MARGIN
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" viewBox="0 0 {width} {height}"'
             f' font-family="DejaVu Sans Mono, Menlo, Consolas, monospace" font-size="13.3" fill="{FOREGROUND}">',
             f'<rect width="{width}" height="{height}" rx="6" fill="{BACKGROUND}"/>']
    for row, column, text, style in runs(screen):
        x, y = MARGIN + column * CELL_WIDTH, MARGIN + row * CELL_HEIGHT
        if style.reverse:
            parts.append(f'<rect x="{x}" y="{y}" width="{len(text) * CELL_WIDTH}" height="{CELL_HEIGHT}" fill="{style.color}"/>')
        color = BACKGROUND if style.reverse else style.color
        look = f' fill="{color}"' * (color != FOREGROUND) + ' font-weight="bold"' * style.bold + ' opacity=".6"' * style.dim
        # Each field has its own position and length, so the columns line up in any font.
        fields = [f'<text x="{x + field.start() * CELL_WIDTH}" y="{y + 13}" textLength="{len(field[0]) * CELL_WIDTH}">'
                  f"{html.escape(field[0])}</text>" for field in re.finditer(r"\S+( \S+)*", text)]
        if fields:
            parts.append(f"<g{look}>{''.join(fields)}</g>")
    return "\n".join([*parts, "</svg>", ""])


def main() -> None:
    daemon, cli, picture = map(os.path.abspath, sys.argv[1:])
    with Workplace(daemon) as place:
        cluster = Cluster(place, extra=STEADY).start()
        cluster.found(cluster.nodes[0], HaID="site")
        for node in cluster.nodes[1:]:
            cluster.enroll(node)
        active = cluster.active()
        password = secrets.token_hex()  # the default one would be a finding
        active.client().call("PUT", f"users/{USER}/password", {"Password": password})
        key = f"{USER}:{password}"
        client = active.client(authorization="Basic " + base64.b64encode(key.encode()).decode())
        variables = {"RS_ENDPOINT": f"https://{active.address}:{active.api_port}", "RS_KEY": key}
        with Terminal(place.path, [cli, "console", "actors"], COLUMNS, LINES, **variables) as terminal:
            terminal.shows("3/3 up")
            for number in range(LOAD_SECONDS * 20):
                client.call("POST", "profiles", {"Name": f"profile-{number}"})
                time.sleep(0.05)
            pathlib.Path(picture).write_text(svg(terminal.text("-e", "-N")), encoding="utf-8")


if __name__ == "__main__":
    main()
