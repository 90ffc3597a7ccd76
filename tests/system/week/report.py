"""The figures and examples of several configurations, as text."""

from collections import Counter

from tests.system.week.figures import figures

_EXAMPLES = 4
_TITLES = {
    "idle": "GPU-hours idle beside a job that fits",
    "fragmentation": "GPU-hours lost to fragmentation",
    "limits": "binds and evictions that broke a limit",
    "order": "order of starts",
    "broken": "GPU-hours held by broken gangs",
    "owed": "team-hours of waits for a borrowed share",
    "owed of type": "further team-hours, with shares by GPU type",
    "evictions": "evictions",
    "scaling": "evictions",
    "empty": "GPU-hours of empty nodes",
    "could hold": "hours of waits of jobs that the pool could hold",
    "releases": "broken gangs",
    "explain faults": "samples of reasons in explain",
    "pod faults": "samples of reasons on pods",
    "ahead faults": "samples of the jobs ahead",
    "explain unchecked": "facts in explain without a check",
    "pod unchecked": "facts on pods without a check",
    "ahead unchecked": "facts about the jobs ahead without a check",
    "helps": "trials of advice in helps",
    "raise": "trials of advice to raise a capability",
}


def table(findings_by_conf, figures_of=figures):
    """Return a table with a column for each configuration."""
    columns, rows = [figures_of(findings) for findings in findings_by_conf.values()], []
    for section in columns[0]:
        rows += [("", ()), (section, findings_by_conf)]
        for row in zip(*(column[section] for column in columns), strict=True):
            rows.append((f"  {row[0].name}", [f"{figure.value:,}" for figure in row]))
            for kind, _ in sum((Counter(figure.parts) for figure in row), Counter()).most_common():
                rows.append((f"    {kind}", [f"{figure.parts.get(kind, 0):,}" for figure in row]))
    width = max(len(name) for name, _ in rows)
    return "\n".join((name.ljust(width) + "".join(cell.rjust(11) for cell in cells)).rstrip() for name, cells in rows)


def examples(findings_by_conf):
    """Return the jobs that add most to each kind of finding, with their first occurrence."""
    lines = []
    for conf, findings in findings_by_conf.items():
        for (topic, kind), cases in sorted(findings.examples.items()):
            lines.append(f"\n{conf}, {_TITLES[topic]}: {kind}")
            lines += [f"{round(amount, 1):>8,}  {text}" for text, amount in cases.most_common(_EXAMPLES)]
    return "\n".join(lines)
