"""The report: one HTML file with its charts in it, and the same figures as JSON."""

from collections.abc import Iterator, Mapping, Sequence
from html import escape
from string import Template
from typing import Any

from vcsched.model.waiting.words import counted

WIDTH, HEIGHT = 560, 180
COLOURS = ("#2f6fed", "#12a594", "#e5484d", "#f5a623", "#8e4ec6", "#46a758", "#0091ff", "#ab6400", "#98a1ab")
DELAY_TITLES = ("mean delay", "interruptions", "work lost", "unfinished jobs")
MOST_REASONS = 5

_PAGE = Template("""\
<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>$title</title>
<meta name="viewport" content="width=device-width"><style>
:root { color-scheme: light dark }
body { font: 15px/1.45 system-ui, sans-serif; max-width: 1200px; margin: 2rem auto; padding: 0 1rem }
.runs { display: grid; grid-template-columns: repeat(auto-fit, minmax(340px, 1fr)); gap: 2rem }
svg { width: 100%; height: auto; display: block } svg text { font-size: 11px; fill: currentColor }
table { border-collapse: collapse; font-variant-numeric: tabular-nums; margin: .5rem 0 1.5rem }
th, td { padding: .15rem .8rem .15rem 0; text-align: right } th:first-child, td:first-child { text-align: left }
th { font-weight: 600; border-bottom: 1px solid #8888 }
h1 { font-size: 1.5rem } h2 { font-size: 1.15rem } h3 { font-size: 1rem }
.key span { white-space: nowrap; margin-right: 1em }
.key i { display: inline-block; width: .8em; height: .8em; margin-right: .3em }
</style></head><body>
<h1>$title</h1>
<p>$summary</p>
<ul>$notes</ul>
<div class="runs">$runs</div>
</body></html>
""")


def page(report: Mapping[str, Any]) -> str:
    """Return the report as one self-contained HTML page."""
    runs = report["runs"]
    first = runs[0]["figures"]
    summary = (
        f"{first['jobs']:,} jobs on {first['total']:,.0f} {first['resource']}, "
        f"replayed by vcsched {report['version']} with seed {report['seed']}, "
        f"with {first['sessionsApartSeconds']:,g} s from session to session."
    )
    return _PAGE.substitute(
        title=escape(f"Replay of {report['source']}"),
        summary=escape(summary),
        notes="".join(f"<li>{escape(note)}</li>" for note in report.get("notes", ())),
        runs="".join(_run(run["name"], run["figures"]) for run in runs),
    )


def _run(name: str, figures: Mapping[str, Any]) -> str:
    series, wait = figures["series"], figures["wait"]
    facts = (
        ("in use until the last arrival", f"{figures['untilLastArrival']:.1%}"),
        ("idle while jobs wait", f"{figures['idleWhileJobsWait']:.1%}"),
        ("free, but fragmented", f"{figures['freeInPieces']:.1%}"),
        ("mean wait", f"{wait['meanMinutes']:,.1f} min"),
        ("p95 wait", f"{wait['p95Minutes']:,.1f} min"),
        ("p99 wait", f"{wait['p99Minutes']:,.1f} min"),
        ("worst wait", f"{wait['worstMinutes']:,.1f} min"),
        ("jobs that never started", f"{figures['jobs'] - figures['started']:,}"),
        ("pods evicted", f"{figures['evictedPods']:,}"),
    )
    return "".join(
        (
            f"<section><h2>{escape(name)}</h2>",
            _table(("", ""), facts),
            *(f"<p>{escape(line)}</p>" for line in never_started_lines(figures)),
            f"<h3>{escape(figures['resource'])} in use, by queue</h3>",
            _stack(series["hours"], series["used"], figures["total"]),
            f"<h3>{escape(figures['resource'])} free</h3>",
            _stack(series["hours"], series["free"], figures["total"]),
            "<h3>Jobs that wait</h3>",
            _line(series["hours"], series["waiting"]),
            "<h3>Waits by size of the job</h3>",
            _table(
                (figures["resource"], "started", "mean min", "median", "p95", "p99", "worst", "never started"),
                [(size, *_cells(row)) for size, row in figures["bySize"].items()],
            ),
            "<h3>Queues</h3>",
            _table(
                ("queue", "jobs", "hours", "mean wait min", "slowdown"),
                [(queue, *_cells(row)) for queue, row in figures["byQueue"].items()],
            ),
            _table(("queue", *DELAY_TITLES), delay_rows(figures)) if "delayByQueue" in figures else "",
            _types(figures["byGpuType"]) if "byGpuType" in figures else "",
            "</section>",
        )
    )


def _types(by_type: Mapping[str, Any]) -> str:
    """Return a table with a row for each GPU type. Below each type's row is a row for each queue that used the type."""
    rows = []
    for name, each in by_type.items():
        rows.append((name, f"{each['untilLastArrival']:.1%}", "", f"{sum(each['hoursByQueue'].values()):,.1f}"))
        rows += [("", "", queue, f"{hours:,.1f}") for queue, hours in each["hoursByQueue"].items()]
    return "<h3>GPU types</h3>" + _table(("type", "in use", "queue", "hours"), rows)


def never_started_lines(figures: Mapping[str, Any]) -> Iterator[str]:
    """Yield the report's lines about jobs that a time limit cut short, and about why jobs never started.

    Nothing is yielded for `figures` from an earlier release, which lack this data.
    """
    if cut := figures.get("endedByTimeLimit"):
        yield f"the time limits of queues ended {counted(cut, 'job')} early"
    groups = figures.get("whyNeverStarted", [])
    for each in groups[:MOST_REASONS]:
        jobs, example = counted(each["jobs"], "job"), ", for example" if each["jobs"] > 1 else ""
        yield f"{jobs} of queue {each['queue']} never started ({each['reason']}){example}: {each['example']}"
    if others := sum(each["jobs"] for each in groups[MOST_REASONS:]):
        yield f"{counted(others, 'more job')} never started; see whyNeverStarted in the JSON file"


def delay_rows(figures: Mapping[str, Any]) -> list[tuple[str, ...]]:
    """Return a row of text for each queue: its name, and a cell for each of `DELAY_TITLES`."""
    return [
        (
            queue,
            "unknown" if row["meanDelayMinutes"] is None else f"{row['meanDelayMinutes']:,.1f} min",
            f"{row['interruptions']:,}",
            f"{row['workLost']:.1%}",
            f"{row['neverEnded']:,}",
        )
        for queue, row in figures["delayByQueue"].items()
    ]


def _cells(row: Mapping[str, float]) -> Iterator[str]:
    for value in row.values():
        yield f"{value:,}"


def _table(head: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    titles = "".join(f"<th>{escape(title)}</th>" for title in head) if any(head) else ""
    lines = "".join("<tr>" + "".join(f"<td>{escape(cell)}</td>" for cell in row) + "</tr>" for row in rows)
    return f"<table><tr>{titles}</tr>{lines}</table>"


def _stack(hours: Sequence[float], levels: Mapping[str, Sequence[float]], most: float) -> str:
    """Return a stacked area chart of `levels` as SVG, with its legend below."""
    below = [0.0] * len(hours)
    areas, keys = [], []
    for (name, values), colour in zip(levels.items(), COLOURS, strict=False):
        above = [low + value for low, value in zip(below, values, strict=True)]
        edge = [*_points(hours, above, most), *reversed(list(_points(hours, below, most)))]
        areas.append(f'<polygon points="{" ".join(edge)}" fill="{colour}"/>')
        keys.append(f'<span><i style="background:{colour}"></i>{escape(name)}</span>')
        below = above
    return _chart(hours, most, "".join(areas)) + f'<p class="key">{"".join(keys)}</p>'


def _line(hours: Sequence[float], values: Sequence[float]) -> str:
    most = max([*values, 1])
    edge = " ".join(_points(hours, values, most))
    return _chart(hours, most, f'<polyline points="{edge}" fill="none" stroke="{COLOURS[0]}" stroke-width="1.5"/>')


def _points(hours: Sequence[float], values: Sequence[float], most: float) -> Iterator[str]:
    last = hours[-1] or 1.0
    for hour, value in zip(hours, values, strict=True):
        yield f"{hour / last * WIDTH:.1f},{HEIGHT - value / (most or 1.0) * HEIGHT:.1f}"


def _chart(hours: Sequence[float], most: float, drawn: str) -> str:
    days = hours[-1] / 24.0
    span = f"{days:,.1f} days" if days >= 2 else f"{hours[-1]:,.1f} hours"
    return (
        f'<svg viewBox="-2 -14 {WIDTH + 4} {HEIGHT + 32}" role="img"><text x="0" y="-4">{most:,.0f}</text>{drawn}'
        f'<line x1="0" x2="{WIDTH}" y1="{HEIGHT}" y2="{HEIGHT}" stroke="currentColor" stroke-opacity=".4"/>'
        f'<text x="{WIDTH}" y="{HEIGHT + 14}" text-anchor="end">{span}</text></svg>'
    )
