"""The short week of CI, and the bounds of its figures. `python -m tests.week.bounds` records the present figures."""

from pathlib import Path

import yaml

from tests.week.figures import LOWER, figures
from tests.week.play import play

CONFS, SEED, DAYS = ("shipped", "sharing"), 2, 3  # with this seed, the dead node breaks a gang
FILE = Path(__file__).with_suffix(".yaml")


def recorded():
    """Return the bounds by configuration, section and figure."""
    return yaml.safe_load(FILE.read_text())


def bounds_of(findings):
    """Return the bounds that these findings just meet."""
    sections = figures(findings).items()
    return {section: {each.name: each.value for each in rows if each.better} for section, rows in sections}


def violations(findings, bounds):
    """Return a sentence for each figure that is worse than its bound. A figure that has none yet is skipped."""
    found = []
    for section, rows in figures(findings).items():
        for name, value, better, _ in rows:
            bound = bounds.get(section, {}).get(name, value)
            if value > bound if better == LOWER else value < bound:
                found.append(f"{section}: {name} is {value}; it must be {better} {bound}")
    return found


def record():
    """Write the present figures as the new bounds, and print those that this loosens."""
    bounds = recorded()
    for conf in CONFS:
        findings = play(conf, SEED, DAYS)
        for violation in violations(findings, bounds.get(conf, {})):
            print(f"loosened for {conf}: {violation}")
        bounds[conf] = bounds_of(findings)
    FILE.write_text("# Written by `make week-bounds`; see README.md.\n" + yaml.safe_dump(bounds, sort_keys=False))
    print(f"wrote {FILE}")


if __name__ == "__main__":
    record()
