"""The load of GPUs in the output of commands.

The figures come from the history process, and exist only if that process is connected to a Prometheus.
"""

from contextlib import suppress
from typing import Any

from vcsched.client.access.asking import ask
from vcsched.client.errors import Error

_FIELDS = ("measuredGpuHours", "gpuUtilization", "idleGpuHours", "idleWarning")


def running_loads(**query: str) -> dict[tuple[str, str, str], dict[str, Any]]:
    """Return the GPU load of each unfinished job that has GPU readings, by namespace, kind and name.

    Errors are ignored.
    """
    with suppress(Error):
        found = ask("/history/gpus", query)["jobs"]
        return {(job["namespace"], job["kind"], job["name"]): {name: job[name] for name in _FIELDS} for job in found}
    return {}


def load_titles(rows: list[dict[str, Any]]) -> tuple[str, str]:
    """Return the column titles for `load_cells`.

    If no row has GPU readings, the titles are empty, which hides the columns.
    """
    return ("GPU-UTIL", "IDLE-GPU-H") if any("gpuUtilization" in row for row in rows) else ("", "")


def load_cells(row: dict[str, Any]) -> tuple[str, str]:
    """Return the table cells for the GPU utilisation and the idle GPU-hours of a job or of a row of `usage`."""
    return (f"{row['gpuUtilization']:.0f}%", f"{row['idleGpuHours']:,.2f}") if "gpuUtilization" in row else ("-", "-")


def load_text(job: dict[str, Any]) -> str:
    """Return a job's GPU utilisation and idle GPU-hours as a clause, or "" if it has no readings."""
    return "{} GPU utilisation, {} GPU-hours idle".format(*load_cells(job)) if "gpuUtilization" in job else ""


def total_load(rows: list[dict[str, Any]]) -> dict[str, float]:
    """Return the mean GPU utilisation and total idle GPU-hours of some rows of `usage`, or {} if none was measured."""
    measured = [row for row in rows if "gpuUtilization" in row]
    if not (hours := sum(row["measuredGpuHours"] for row in measured)):
        return {}
    mean = sum(row["gpuUtilization"] * row["measuredGpuHours"] for row in measured) / hours
    return {"gpuUtilization": mean, "idleGpuHours": sum(row["idleGpuHours"] for row in measured)}
