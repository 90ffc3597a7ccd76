"""A file with a bound for each figure of a scenario, by configuration, section and figure."""

import yaml

from tests.system.week.figures import LOWER


class BoundsFile:
    """`figures_of` returns the figures of each section for some findings."""

    def __init__(self, path, figures_of):
        self._path, self._figures_of = path, figures_of

    def recorded(self):
        return yaml.safe_load(self._path.read_text())

    def bounds_of(self, findings):
        """Return the bounds that these findings just meet."""
        sections = self._figures_of(findings).items()
        bounds = {section: {each.name: each.value for each in rows if each.better} for section, rows in sections}
        return {section: rows for section, rows in bounds.items() if rows}

    def violations(self, findings, bounds):
        """Return a sentence for each figure that is worse than its bound. A figure that has none yet is skipped."""
        found = []
        for section, rows in self._figures_of(findings).items():
            for name, value, better, _ in rows:
                bound = bounds.get(section, {}).get(name, value)
                if value > bound if better == LOWER else value < bound:
                    found.append(f"{section}: {name} is {value}; it must be {better} {bound}")
        return found

    def record(self, findings_by_conf):
        """Write the figures of these findings as the new bounds, and print those that this loosens."""
        bounds = self.recorded()
        for conf, findings in findings_by_conf.items():
            for violation in self.violations(findings, bounds.get(conf, {})):
                print(f"loosened for {conf}: {violation}")
            bounds[conf] = self.bounds_of(findings)
        text = yaml.safe_dump(bounds, sort_keys=False)
        self._path.write_text(f"# Written by `make week-bounds`; see README.md.\n{text}")
        print(f"wrote {self._path}")
