"""The short week of CI, and the bounds of its figures.

`python -m tests.system.week.bounds` records the present figures.
"""

from pathlib import Path

from tests.system.week.bounds_file import BoundsFile
from tests.system.week.figures import figures
from tests.system.week.play import play

CONFS, SEED, DAYS = ("shipped", "sharing"), 2, 3  # with this seed, the dead node breaks a gang
BOUNDS = BoundsFile(Path(__file__).with_suffix(".yaml"), figures)

if __name__ == "__main__":
    BOUNDS.record({conf: play(conf, SEED, DAYS) for conf in CONFS})
