"""Sessions of every kind on a small campus, from which the compiler learns which ways they take (deploy/native).

    python -m benchmarks.campus.training

Nothing is measured here. A quiet session runs most of its code only a few times, so there are many of these beside the
one that fills the cluster.
"""

from __future__ import annotations

from benchmarks.campus.measure import COMING, OTHERS, STARVING, Life, configuration
from benchmarks.replay.waiting import SHIPPED

SCALE = 0.05
QUIET, EVICTING = 100, 4  # sessions


def configurations() -> list[str]:
    """Those that the campus is measured with."""
    others = [configuration(each) for each in ("{name: proportion}", "{name: drf, enableHierarchy: true}")]
    return [configuration(), configuration(profile="reference"), *others, SHIPPED.read_text()]


def play(conf: str, scale: float = SCALE, quiet: int = QUIET) -> tuple[int, int]:
    """The campus is filled, pods come and go, and then jobs come that may evict. How many pods were bound and evicted
    after the fill."""
    life, done = Life(scale, conf), []
    life.settle()
    for number in range(quiet + EVICTING):
        if number == quiet:
            life.evict_too()
            life.come(life.campus.newcomers(STARVING, OTHERS))
        life.end(COMING)
        life.come(life.campus.newcomers(0, COMING))
        done.append(life.session())
        life.stage.pause()
    return sum(bound for bound, _ in done), sum(evicted for _, evicted in done)


if __name__ == "__main__":
    for each in configurations():
        print("trained on {:,} binds and {:,} evictions".format(*play(each)))
