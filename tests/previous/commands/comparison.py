"""Lists what differs between two results of one command or request, other than additions and what volatile.toml says may vary."""
import dataclasses
import json
import pathlib
import re
import tomllib

from .parsing import parse

USER_DATA = ("Params", "Meta")  # maps in which another key is not a new field
TREATMENTS = {"mask", "varies", "unordered", "growing", "only", "parts"}
SHOWN = 200  # characters of a value


def read_rules(text):
    rules = tomllib.loads(text)["rule"]
    for rule in rules:
        assert rule.get("reason") and len(rule.keys() & TREATMENTS) == 1 and rule.keys() <= {"reason", "results", *TREATMENTS}, rule
    return rules


RULES = read_rules(pathlib.Path(__file__).with_name("volatile.toml").read_text())


def shown(value):
    text = json.dumps(value, ensure_ascii=False, sort_keys=True, default=str)
    return text if len(text) <= SHOWN else f"{text[:SHOWN - 20]}…{text[-20:]}"


def type_of(value):
    """Some writers of JSON print 2.0 as 2."""
    return float if type(value) is int else type(value)


def outline(value):
    """What is compared of a value that varies: its type, and a text's opening quote or bracket and its line end."""
    return (re.match(r"""["'{\[]?""", value)[0], value.endswith("\n")) if isinstance(value, str) else type_of(value)


@dataclasses.dataclass(frozen=True)
class Place:
    path: str
    field: str  # the last name in the path
    varies: bool = False  # it, or something that contains it


class Comparison:
    def __init__(self, name, rules):
        self.rules = {treatment: [] for treatment in TREATMENTS}
        for rule in rules:
            if re.search(rule.get("results", ""), name):
                treatment, = rule.keys() & TREATMENTS
                self.rules[treatment] += rule[treatment] if isinstance(rule[treatment], list) else [rule[treatment]]

    def masked(self, text):
        for pattern in self.rules["mask"]:
            text = re.sub(pattern, "<*>", text, flags=re.M)
        return text

    def below(self, place, key):
        field = place.field if isinstance(key, int) else key
        return Place(f"{place.path}/{key}".lstrip("/"), field, place.varies or field in self.rules["varies"])

    def values(self, old, new, place):
        if isinstance(old, dict) and isinstance(new, dict):
            return self.maps(old, new, place)
        if isinstance(old, list) and isinstance(new, list):
            return self.lists(old, new, place)
        if isinstance(old, str) and isinstance(new, str) and old != new:
            old, new = self.masked(old), self.masked(new)
        is_same = outline(old) == outline(new) if place.varies else type(old) is type(new) and old == new
        return [] if is_same else [f"{place.path}: {shown(old)} -> {shown(new)}"]

    def maps(self, old, new, place):
        found = []
        for key, value in old.items():
            below = self.below(place, str(key))
            found += self.values(value, new[key], below) if key in new else [f"{below.path}: {self.gone(value)} -> absent"]
        if place.field in USER_DATA and not place.varies:
            found += [f"{place.path}/{key}: absent -> {self.gone(new[key])}" for key in new if key not in old]
        return found

    def gone(self, value):
        return self.masked(shown(value))

    def lists(self, old, new, place):
        if place.varies:
            return self.samples(old, new, place)
        for text in (wanted[place.field] for wanted in self.rules["only"] if place.field in wanted):
            old, new = ([item for item in items if text in str(item)] for items in (old, new))
        if place.field in self.rules["unordered"] + self.rules["growing"]:
            return self.sets(old, new, place)
        if len(old) != len(new):
            return [f"{place.path}: {len(old)} items {self.gone(old)} -> {len(new)} items {self.gone(new)}"]
        return [line for index, pair in enumerate(zip(old, new, strict=True)) for line in self.values(*pair, self.below(place, index))]

    def samples(self, old, new, place):
        """Lists of any length. Some new item must have the fields that all old ones have."""
        if not old or not new:
            return []
        first = old[0]
        if isinstance(first, dict):
            first = {key: value for key, value in first.items() if all(key in item for item in old)}
        return self.closest(first, new, place)[0]

    def closest(self, item, candidates, place):
        """The differences from the most similar candidate, and its index."""
        inside = Place(f"{place.path}/*", place.field, place.varies)
        return min(((self.values(item, other, inside), index) for index, other in enumerate(candidates)), key=lambda pair: len(pair[0]))

    def sets(self, old, new, place):
        found, rest = [], list(new)
        for item in old:
            lines, index = self.closest(item, rest, place) if rest else (None, None)
            if lines is None or lines and not isinstance(item, dict):
                found.append(f"{place.path}/*: {self.gone(item)} -> absent")
            else:
                found += lines
                del rest[index]
        if place.field not in self.rules["growing"]:
            found += [f"{place.path}/*: absent -> {self.gone(item)}" for item in rest]
        return found

    def parts(self, old, new, place):
        before, after = ({" ".join(part[0].split()) for pattern in self.rules["parts"] for part in re.finditer(pattern, text, re.M)}
                         for text in (old, new))
        if not before:
            return [f"{place.path}: volatile.toml selects no part of {shown(old)}"]
        return [f"{place.path}: {shown(part)} -> absent" for part in sorted(before - after)]

    def texts(self, old, new, place, output_format=None, by_parts=False):
        if old == new:
            return []
        (old_form, old_value), (new_form, new_value) = parse(old, output_format), parse(new, output_format)
        if old_form != new_form:
            return [f"{place.path}: {old_form} {self.gone(old)} -> {new_form} {self.gone(new)}"]
        return self.parts(old, new, place) if by_parts else self.values(old_value, new_value, place)

    def results(self, old, new):
        """Standard error is not compared."""
        top, found = Place("", ""), []
        for key in ("exit code", "status", "headers", "options"):
            if key in old:
                found += self.values(old[key], new[key], self.below(top, key))
        if "value" in old and json.dumps(old["value"], sort_keys=True) != json.dumps(new["value"], sort_keys=True):  # a user's own value
            found.append(f"value: {shown(old['value'])} -> {shown(new['value'])}")
        for key in ("output", "body"):
            if key in old:
                found += self.texts(old[key], new[key], self.below(top, key), old.get("format"), bool(self.rules["parts"]))
        for path, text in old.get("stored", {}).items():
            found += self.texts(text, new["stored"][path], Place(f"stored {path}", "stored"))
        return found


def differences(old, new, rules=RULES):
    """One line for each difference between two sets of results by name: `NAME: PLACE: OLD -> NEW`."""
    assert old.keys() == new.keys(), f"only one release has these results: {sorted(old.keys() ^ new.keys())}"
    return [f"{name}: {line}" for name in old for line in dict.fromkeys(Comparison(name, rules).results(old[name], new[name]))]
