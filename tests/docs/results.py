"""benchmarks/RESULTS.md and the README's headline figures, from benchmarks/results.json."""

from pathlib import Path

import msgspec

FILE = Path(__file__).parents[2] / "benchmarks/results.json"


class Figure(msgspec.Struct, forbid_unknown_fields=True):
    id: str
    what: str
    value: str
    command: str
    machine: str
    method: str = ""


class Section(msgspec.Struct, forbid_unknown_fields=True):
    title: str
    figures: list[Figure]
    note: str = ""


class Results(msgspec.Struct, forbid_unknown_fields=True):
    machines: dict[str, str]
    headlines: list[str]
    sections: list[Section]

    def by_id(self):
        figures = [figure for section in self.sections for figure in section.figures]
        found = {figure.id: figure for figure in figures}
        assert len(found) == len(figures), "results.json has an id twice"
        return found


def load():
    return msgspec.json.decode(FILE.read_bytes(), type=Results)


def headlines():
    """The README's figures."""
    results = load()
    figures = [results.by_id()[each] for each in results.headlines]
    return "".join(f"- {figure.what}: {figure.value}.\n" for figure in figures)


def page():
    """Every figure once, with its command and hardware."""
    results = load()
    rows = ["# Benchmark results", "", "<!-- Generated from results.json by make docs. -->", ""]
    rows += ["What vcsched costs, and how it compares. [The method](README.md) explains how to repeat each figure,"]
    rows += ["and [where the public traces come from](README.md#public-traces). Times and memory are from Python 3.11."]
    for section in results.sections:
        rows += ["", f"## {section.title}", "", *([section.note, ""] if section.note else [])]
        rows += ["| measurement | result | command and method | hardware |", "|---|---|---|---|"]
        for each in section.figures:
            how = "; ".join(filter(None, [f"`{each.command}`", each.method]))
            assert each.machine in results.machines, f"results.json has no machine {each.machine!r}"
            rows.append(f"| {each.what} | {each.value} | {how} | {each.machine} |")
    rows += ["", "## Hardware", "", "| name | machine |", "|---|---|"]
    rows += [f"| {name} | {text} |" for name, text in results.machines.items()]
    return "\n".join(rows) + "\n"
