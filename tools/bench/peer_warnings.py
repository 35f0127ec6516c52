"""Shows what the peers warn about when they start, because a badly configured peer makes Holdfast look faster than it is."""
import json
import re
import sys

WARNING = re.compile(r"\bwarn(ing)?\b|\[WRN\]|\bHINT\b| W \| ", re.IGNORECASE)
UNFIT = re.compile(r"not recommended (for|in) production", re.IGNORECASE)
shown: set[tuple[str, str]] = set()


def warnings_in(log: str) -> list[str]:
    def message(line: str) -> str:
        try:
            return str(json.loads(line)["msg"])
        except (ValueError, KeyError, TypeError):
            return line.strip()
    return [message(line) for line in log.splitlines() if WARNING.search(line)]


def check_warnings(peer: str, log: str) -> None:
    """Prints each warning once. Fails if the peer calls its settings unfit for production."""
    for text in warnings_in(log):
        assert not UNFIT.search(text), f"{peer} warns: {text}"
        if (key := (peer, re.sub(r"\d+", "", text))) not in shown:
            shown.add(key)
            print(f"({peer} warns: {text[:300]})", file=sys.stderr, flush=True)
