"""The screens of `holdfast console`, from a recording: as text, and in a real terminal. Needs no daemon. Requirement: C-23.

--write puts what is drawn now into console_screens.txt, for a person to read before it is committed.
"""
import pathlib
import re
import subprocess

import pytest

from cluster_tools import expect
from console_night import MOVE, PACE_MS, write_night
from console_terminal import Terminal
from harness import need_program
from timing import DEADLINE

pytestmark = pytest.mark.heavy

KEPT = pathlib.Path(__file__).with_name("console_screens.txt")
VIEWS = ["cluster", "actors", "writes", "address", "files", "journal", "findings", "supervision"]
SIZES = [(80, 24), (120, 40)]
TO_THE_END = ["}"] * 11 + ["p"]


class Player:
    def __init__(self, binary, folder, writes):
        self.binary, self.folder = binary, folder
        self.night = write_night(folder / "night.jsonl")
        self.kept = dict(re.findall(r"^==== (.*)\n((?:(?!====).*\n)*)", KEPT.read_text(encoding="utf-8"), re.M))
        self.writes = writes

    def run(self, *words, size=(80, 24), night=None, locale="C.UTF-8"):
        variables = {"TZ": "UTC", "LC_ALL": locale, "COLUMNS": str(size[0]), "LINES": str(size[1])}
        return subprocess.run([self.binary, "console", "--replay", night or self.night, *words], env=variables,
                              capture_output=True, encoding="utf-8", timeout=DEADLINE)

    def once(self, *words, **options):
        done = self.run("--once", *words, **options)
        expect(done.returncode == 0, done.stderr)
        return done.stdout

    def terminal(self, night=None, size=(80, 24), **variables):
        out = Terminal(self.folder, [self.binary, "console", "--replay", night or self.night], *size, **variables)
        out.shows("REPLAY")
        out.press(*TO_THE_END)
        return out

    def compare(self, name, seen):
        if self.writes:
            self.kept[name] = seen
        expect(seen == self.kept.get(name), f"{name} is\n{seen}\nand not\n{self.kept.get(name)}")


@pytest.fixture(scope="module")
def player(request, module_place, holdfast):
    need_program("tmux")
    player = Player(holdfast, module_place.path, request.config.getoption("write"))
    yield player
    if player.writes and not request.session.testsfailed:
        KEPT.write_text("".join(f"==== {name}\n{text}" for name, text in player.kept.items()), encoding="utf-8")


def test_each_view_as_text(player):
    for size in SIZES:
        for view in VIEWS:
            player.compare(f"{view} {size[0]}x{size[1]}", player.once(view, size=size))
    player.compare("cluster 40x10", player.once(size=(40, 10)))
    expect(player.once(locale="C").isascii(), "ASCII alone where the locale has no UTF-8")


def test_each_view_in_a_terminal(player):
    with player.terminal() as terminal:
        for size in SIZES + [(40, 10), (7, 2), (200, 5), SIZES[0]]:
            terminal.resize(*size)
            for key, view in enumerate(VIEWS if size in SIZES else VIEWS[:1], 1):
                terminal.press(key)
                terminal.shows(player.kept.get(f"{view} {size[0]}x{size[1]}") or player.once(view, size=size))
        terminal.press("q")
        terminal.shows("ended with 0")


def test_insides_and_keys(player):
    with player.terminal(size=SIZES[1]) as terminal:
        for name, keys, last in [("a member", ["1", "End", "Enter"], "connected directly"),
                                 ("a write", ["3", "Enter"], "slowest step"),
                                 ("the tree of one member", ["T", "m"], "only server-1"),
                                 ("actors filtered and sorted", ["m", "m", "m", "T", "/", "LOG_", "Enter", "s", "s", "s", "s"],
                                  "by QUEUE"),
                                 ("help", ["?"], "quit\n            h, k")]:
            terminal.press(*keys)
            terminal.shows(last)
            seen = terminal.shows(lambda text: text == terminal.text() and "q quit" in text) if player.writes else None
            player.compare(name, seen or terminal.shows(player.kept[name]))
        terminal.press("w")
        name = re.search(r"Written to (\S+)", terminal.shows("Written to")).group(1)
        expect((player.folder / name).read_text(encoding="utf-8") == player.kept["help"], "w writes what is seen")


def test_back_over_the_hand_over(player):
    def view(text):
        return text.splitlines()[:2] + text.splitlines()[3:]  # without the line that says that it is paused
    before = player.once("--for", f"{(MOVE - 1) * PACE_MS + 1000}ms")
    expect("active server-2" in before and "active server-1" in player.kept["cluster 80x24"], before)
    with player.terminal() as terminal:
        terminal.press("[", "[", "[")
        terminal.shows(lambda text: "PAUSED" in text and view(text) == view(before))
        terminal.press("]", "]", "]", "p")
        terminal.shows(player.kept["cluster 80x24"])
    expect(player.run("--until", "cluster.Active == 'server-1'").returncode == 0, "it holds at the end")
    early = player.run("--until", "cluster.Active == 'server-1'", "--for", "9m")
    expect(early.returncode == 1 and 'cluster.Active is "server-2"' in early.stderr, early.stderr)


def test_long_names_and_control_characters(player):
    night = write_night(player.folder / "long.jsonl", ["a" * 255, "ä" * 127 + "x", "\x1b]0;title\x07漢\u202e" + "z" * 230])
    with player.terminal(night, LC_ALL="C", NO_COLOR="1") as terminal:
        for key, view in enumerate(VIEWS, 1):
            text = player.once(view, night=night, locale="C")
            expect(len(text.splitlines()) == 24 and all(len(row) <= 80 and row.isprintable() for row in text.splitlines()), text)
            terminal.press(key)
            terminal.shows(text)
        expect(not re.search(r"\x1b\[[\d;]*3[1-7]m", terminal.text("-e")), "NO_COLOR")
        expect("title" not in terminal.tmux("display-message", "-p", "#{pane_title}"), "a name has steered the terminal")
