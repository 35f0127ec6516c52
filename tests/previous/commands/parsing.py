"""Finds the structure of an output, so that an added field or column can be told from a change.

Only maps, lists and tables are parsed. A single value stays text, with its quotes and its line end.
"""
import json
import re

import yaml

SEPARATORS = {"table": r" +\|(?: |$)", "text": r"\t"}
COLUMN_GAP = r"  +"


def is_structure(value):
    return isinstance(value, dict | list)


def json_documents(text):
    decoder, documents = json.JSONDecoder(), []
    while text := text.lstrip():
        document, end = decoder.raw_decode(text)
        documents.append(document)
        text = text[end:]
    return documents


def parse_json(text):
    try:
        documents = json_documents(text)
    except ValueError:
        return None
    if not documents or not all(map(is_structure, documents)):
        return None
    if text.endswith("\n") and text.count("\n") == len(documents) and all(isinstance(one, dict) and one for one in documents):
        return "JSON lines", documents
    return ("JSON", documents[0]) if len(documents) == 1 else None


def parse_yaml(text):
    try:
        document = yaml.load(text, getattr(yaml, "CSafeLoader", yaml.SafeLoader))
    except yaml.YAMLError:
        return None
    is_printed_so = isinstance(document, list) or isinstance(document, dict) and not any(" " in str(key) for key in document)
    return ("YAML", document) if is_printed_so else None


def table_rows(lines, separator):
    """None unless the first line is a header, and each other line has its columns."""
    header = re.split(separator, lines[0])
    rows = [re.split(separator, line, maxsplit=len(header) - 1) if len(header) > 1 else [line] for line in lines[1:]]
    is_header = all(re.fullmatch(r"[\w./-]+", name) for name in header) and (len(header) > 1 or rows and header[0][0].isupper())
    if not is_header or any(len(row) != len(header) for row in rows):
        return None
    return [dict(zip(header, row, strict=True)) for row in rows] if rows else dict.fromkeys(header, "")


def parse_table(text, separator):
    """Notes may follow after an empty line. An indented line continues a note."""
    table, gap, rest = text.partition("\n\n")
    rows = table.strip() and table_rows(table.splitlines(), separator)
    return rows and ("table", {"rows": rows, "notes": re.split(r"\n+(?=\S)", rest.strip())} if gap else rows)


def parse_summary(text):
    """A table, or lines of a name and a value. Tables with titles may follow the latter."""
    if len(re.split(COLUMN_GAP, text.partition("\n")[0])) > 2 and (table := parse_table(text, COLUMN_GAP)):
        return table
    summary = {}
    for lines in (section.splitlines() for section in text.split("\n\n")):
        fields = dict(found.groups() for line in lines if (found := re.fullmatch(rf"([A-Za-z][\w./-]*){COLUMN_GAP}(.*)", line)))
        if len(lines) > 1 and re.fullmatch(r"\w+:", lines[0]):
            summary[lines[0][:-1]] = table_rows(lines[1:], COLUMN_GAP) or lines[1:]
        elif lines and len(fields) == len(lines):
            summary |= fields
        else:
            return None
    return "summary", summary


def parse(text, output_format=None):
    """Returns the name of the form that the text has, and its value."""
    parsed = parse_json(text)
    if not parsed and text.endswith("\n"):
        if output_format == "yaml":
            parsed = parse_yaml(text)
        elif output_format == "summary":
            parsed = parse_summary(text)
        elif output_format in SEPARATORS:
            parsed = parse_table(text, SEPARATORS[output_format])
    return parsed or ("text", text)
