"""The company's short run in CI. `python -m tests.system.week.company.bounds` records its present figures as bounds."""

from pathlib import Path

from tests.system.week.bounds_file import BoundsFile
from tests.system.week.company.figures import company_figures
from tests.system.week.company.play import play_company

CONF, SEED, HOURS = "plain", 3, 18
BOUNDS = BoundsFile(Path(__file__).with_suffix(".yaml"), company_figures)

if __name__ == "__main__":
    BOUNDS.record({CONF: play_company(SEED, HOURS, CONF)})
