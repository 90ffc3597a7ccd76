"""The cloud and two of the worlds at the fixed, small sizes of `make bench-check`."""

from benchmarks.cloud.measure import played, session_times
from benchmarks.figures import Figure
from benchmarks.worlds import scenes
from benchmarks.worlds.play import Play

STEADY, QUIET = 30, 200  # a quiet session can take less than a millisecond, so it needs many samples


def cloud() -> list[Figure]:
    """The cloud on 100 nodes."""
    return session_times(played(100, "none"))


def serving() -> list[Figure]:
    """Pod affinity and spread constraints on 200 nodes."""
    return _figures(scenes.Serving(200))


def backlog() -> list[Figure]:
    """5,000 jobs on 100 nodes, most of which wait for admission."""
    return _figures(scenes.Backlog(100))


def _figures(scene: scenes.Scene) -> list[Figure]:
    play = Play(scene)
    fill, steady, quiet = play.fill(), play.steady(STEADY), [play.session() for _ in range(QUIET)]
    return session_times({"fill": fill, "steady": steady, "quiet": quiet})
