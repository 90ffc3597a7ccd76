"""Build vcsched, as plain Python by default or with the session code compiled by mypyc.

    VCSCHED_COMPILE=1 pip wheel --no-deps --no-build-isolation .

The compiled build needs a C compiler, and mypy and vcsched's dependencies in the same environment. It compiles the
source as it is written; CONTRIBUTING.md has the rules that such source follows. `MYPYC_OPT_LEVEL=0` builds faster.
All other metadata is in pyproject.toml.
"""

import os
import sys
from pathlib import Path

from setuptools import setup

PACKAGE = Path(__file__).parent / "vcsched"

COMPILED = [
    "actions/**/*.py",
    "autoscaling/*.py",
    "cache/*.py",
    "cache/affinity/*.py",
    "cache/gangs/*.py",
    "cache/handlers/*.py",
    "cache/queues/*.py",
    "cache/sums/*.py",
    "cache/topology/*.py",
    "cache/writes/*.py",
    "columns/*.py",
    "conf/eviction_policy.py",
    "framework/**/*.py",
    "kube/printable.py",
    "metrics/*.py",
    "model/*.py",
    "model/amounts/*.py",
    "model/topology/*.py",
    "model/waiting/*.py",
    "plugins/*.py",
    "plugins/_automatic/*.py",
    "plugins/capacity/*.py",
    "plugins/drf/*.py",
    "plugins/nodeorder/*.py",
    "plugins/predicates/*.py",
    "plugins/proportion/*.py",
    "plugins/reservation/*.py",
    "policies/*.py",
    "policies/node_health/stranded.py",
    "queues/*.py",
    "reporting/*.py",
    "resources/*/handlers.py",
    "resources/devices/claim_writes.py",
    "resources/gpu_types/*.py",
    "resources/numa/nodes.py",
    "resources/stale_allocations.py",
    "resources/volumes/claim_binds.py",
    "search/**/*.py",
    "shares/*.py",
    "topology/*.py",
]
"""The modules in which sessions spend their time, as patterns below vcsched/. `scheduler.py` is not among them,
because the watchdog finds the running session in its stack frames."""

EXCLUDED = {
    "cache/sums/tables.py": "the type of a cell differs from table to table",
    "queues/table.py": "is such a table",
    "columns/table.py": "is the base class of those tables",
    "metrics/kinds.py": "subclasses the classes of prometheus_client",
    "metrics/memory.py": "does so, too",
    "model/amounts/quantity.py": "returns ints as floats, and the conversion would lose digits",
}
"""Modules that match `COMPILED` and stay interpreted, with the reason."""


def compiled_modules() -> list[Path]:
    """Return the source files to compile."""
    matched = {path for pattern in COMPILED for path in PACKAGE.glob(pattern) if path.name != "__init__.py"}
    excluded = {PACKAGE / name for name in EXCLUDED}
    # `@shared_by` sets an attribute on a function, which a compiled function does not allow.
    return sorted(path for path in matched - excluded if "@shared_by(" not in path.read_text())


def extensions() -> list:
    """Return the extension modules: none unless VCSCHED_COMPILE is 1."""
    wanted = os.environ.get("VCSCHED_COMPILE") or "0"
    if wanted not in ("0", "1"):
        raise SystemExit(f"VCSCHED_COMPILE is {wanted!r}; it must be 0 or 1")
    if wanted == "0" or "dist_info" in sys.argv:  # pip first asks only for the metadata, and mypyc takes minutes
        return []
    from mypyc.build import mypycify

    sources = [str(path.relative_to(PACKAGE.parent)) for path in compiled_modules()]
    level = os.environ.get("MYPYC_OPT_LEVEL", "2")
    modules = mypycify(sources, opt_level=level, debug_level="0", group_name="vcsched.sessions")
    # On a C file of this size, gcc's check for misleading indentation takes minutes.
    modules[0].extra_compile_args = [*modules[0].extra_compile_args, "-Wno-misleading-indentation"]
    if level == "0":  # a build for tests: gcc is faster without warnings, and if it seldom collects its garbage
        modules[0].extra_compile_args += ["-w", "--param=ggc-min-heapsize=2097152"]
    return modules


if __name__ == "__main__":
    setup(ext_modules=extensions())
