#!/usr/bin/env python3
"""Checks that what comments and documents refer to is in the repository.

    references.py ROOT

- An id such as HST-08 has a row in tests/requirements.md.
- "architecture §7", "contract §5.1" or "contract 5.1" has a row in the table of citations, which links to its section. A §
  without a name belongs to the document that the same file named last.
- Links between documents lead to a file and a heading; paths in documents, and paths of files in C++ comments, exist.
- Pages of the manual that scripts, units and alert rules name exist, and the README links to every page.

Exit 0 when all of them resolve, 1 with one line for each that does not. It first plants a fault of every kind in a temporary
tree and requires each to be reported.
"""
import pathlib
import re
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "tools"))
from requirements import DOCUMENT, KINDS, ROW, files, ids_in  # noqa: E402

BOOKS = {"architecture": "docs/internals/", "contract": "docs/reference/"}
CITATIONS = "docs/internals/overview.md"
API = "docs/reference/api/"
PAGE = re.compile(r"(?:(?<![\w/])docs|share/doc/holdfastd)/([\w/-]+\.md)")
NUMBER = r"\d+(?:\.\d+)*"
SECTION = re.compile(rf"(?i)(?:\b(architecture|contract|thesis|dissertation|RFC\s+\d+)(?:\.md)?,?\s+)?§({NUMBER})(?:[–-]({NUMBER}))?"
                     rf"|\b(architecture|contract)\s+({NUMBER})\b")
CITATION = re.compile(rf"^\| (\w+) §({NUMBER}) \| \[.+\]\(\S+\) \|$", re.M)
HEADING = re.compile(r"^#+ .*", re.M)
LEADER = re.compile(r"^([ \t]*)(//+<?|#)", re.M)
LINK = re.compile(r"\]\(([^)\s]+)\)")
PATH = re.compile(r"(?<![\w/.<>*-])(?:actors|docs|messages|net|runtime|subprojects|tests|tools)/[\w<>*./-]*")
FILE = re.compile(r"\.(?:hpp|cpp|py|sh|md|yaml|chaos)$")


def line_of(text, place):
    return text.count("\n", 0, place) + 1


def sections(text, book):
    return {number for name, number in CITATION.findall(text) if name == book}


def slugs(text):
    heads = [re.sub(r"^#+ ", "", match.group()) for match in HEADING.finditer(text)]
    return {re.sub(r"[^\w\- ]", "", head.lower()).strip().replace(" ", "-") for head in heads}


def wrong_sections(name, text, books):
    """References to sections that are not there. `books`: each document's numbers in the table of citations."""
    own = next((book for book, path in BOOKS.items() if name.startswith(path)), None)
    last = None
    plain = LEADER.sub(lambda match: " " * len(match.group()), text)
    for match in SECTION.finditer(plain):
        book, first, to, book_too, number = match.groups()
        book = (book or book_too or own or last or "").lower()
        last = book
        place = f"{name}:{line_of(text, match.start(2) if first else match.start())}"
        if not book:
            yield f'{place}: §{first} of which document? Write "contract §{first}", "architecture §{first}" or the like'
        for one in filter(None, (first, to, number)):
            if book in books and one not in books[book]:
                yield f"{place}: {book} §{one} has no row in {CITATIONS}: name the section that says it, or add the row"


def wrong_ids(name, text, known):
    families = {one.split("-")[0] + "-*" for one in known}
    for number, line in enumerate(text.splitlines(), 1):
        for one in (one for group in ids_in(line) for one in group):
            if one not in known and one not in families:
                yield f"{name}:{number}: {one} has no row in {DOCUMENT}: correct the id, or add the row"


def there(root, path):
    """Also without the end of its name, as in runtime/watched_value, and with places left open, as in actors/<room>."""
    path = re.sub(r"<[^>]*>", "*", path.rstrip("./-"))
    return any(next(root.glob(path + end), None) for end in ("", ".*"))


def wrong_paths(root, name, text):
    document = name.endswith(".md")
    folders = document and not name.startswith(API)  # which is full of routes and keys that look like folders
    for number, line in enumerate(text.splitlines(), 1):
        said = line if document else line.partition("//")[2]
        for path in PATH.findall(said):
            if (folders or FILE.search(path)) and not there(root, path):
                yield f"{name}:{number}: there is no {path}: name the file as it is called now"


def wrong_links(root, name, text):
    for match in LINK.finditer(text):
        path, _, anchor = match.group(1).partition("#")
        if ":" in path:
            continue
        to = (root / name).parent / path if path else root / name
        place = f"{name}:{line_of(text, match.start())}"
        if not to.exists():
            yield f"{place}: the link to {path} leads nowhere: correct the path"
        elif anchor and anchor not in slugs(to.read_text()):
            yield f"{place}: {to.name} has no heading #{anchor}: take one of its headings"


def wrong_pages(name, text, pages):
    for match in PAGE.finditer(text):
        if f"docs/{match.group(1)}" not in pages:
            yield f"{name}:{line_of(text, match.start())}: the manual has no page {match.group(1)}"


def offences(root):
    pages = {name: path.read_text() for name, path in files(root, (".md",)) if name.startswith("docs/")}
    books = {book: sections(pages[CITATIONS], book) for book in BOOKS}
    known = {row.group(1) for row in map(ROW.match, (root / DOCUMENT).read_text().splitlines()) if row}
    linked = LINK.findall((root / "README.md").read_text())
    found = [f"{name}: README.md does not link to this page" for name in pages if name not in linked]
    for name, path in files(root, (*KINDS, ".md", ".yaml", ".yml", ".service", ".timer")):
        if name == "tests/check/references.py":
            continue
        text = path.read_text(errors="replace")
        found += [*wrong_ids(name, text, known), *wrong_sections(name, text, books)]
        if name.endswith((".md", ".hpp", ".cpp")):
            found += wrong_paths(root, name, text)
        else:
            found += wrong_pages(name, text, pages)
        if name.endswith(".md"):
            found += wrong_links(root, name, text)
    return found


def self_test():
    cases = {
        "actors/a.hpp": "// as HST-99 says",
        "actors/b.hpp": "// a lease (architecture\n// §99)",
        "actors/c.hpp": "// see §1",
        "actors/d.hpp": "// see docs/nowhere.md",
        "docs/e.md": "[text](nowhere.md)",
        "docs/f.md": "[text](internals/a.md#nowhere)",
        "docs/g.md": "`tools/nowhere`",
        "docs/unlinked.md": "text",
        "tools/h.service": "Documentation=file:/usr/share/doc/holdfastd/nowhere.md",
    }
    linked = ("e", "f", "g", "internals/a", "internals/overview", "reference/b")
    sound = {DOCUMENT: "| HST-01 | x | – | – |\n", "docs/internals/a.md": "## Here\n", "docs/reference/b.md": "## Polls\n",
             CITATIONS: "| architecture §1 | [Here](a.md#here) |\n| contract §3.7 | [Polls](../reference/b.md#polls) |\n",
             "README.md": " ".join(f"[text](docs/{page}.md)" for page in linked),
             "actors/sound.hpp": "// HST-01, architecture §1, contract 3.7; docs/reference/b.md, RFC 9110 §15.5"}
    with tempfile.TemporaryDirectory() as folder:
        root = pathlib.Path(folder).resolve()
        for name, text in {**cases, **sound}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
        seen = {line.split(":")[0] for line in offences(root)}
    for name in sorted(seen ^ set(cases)):
        print(f"self-test: {name} was {'not ' if name in cases else ''}reported")
    return seen == set(cases)


def main():
    if not self_test():
        return 1
    found = offences(pathlib.Path(sys.argv[1] if len(sys.argv) > 1 else ".").resolve())
    print("\n".join(found) if found else "every reference leads somewhere")
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
