"""Runs a scheduler on a workload. Its clock advances five seconds a session, and evicted pods are recreated at once.

This module also runs against baseline commits, so it uses only what their `benchmarks.stage` has.
"""

import time
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from benchmarks.stage import Stage, wire
from benchmarks.worlds.scenes import STEP_S, Scene
from vcsched.kube.link import Bind, Deleted, Evict
from vcsched.simulator.world import World

SHIPPED = Path(__file__).parents[2] / "deploy" / "volcano-scheduler.conf"


class Played(NamedTuple):
    """One session: the CPU seconds of taking in the events and deciding, and what it wrote."""

    cpu_s: float
    bound: int
    evicted: int
    writes: int


class Play:
    """A scheduler on a scene. `evict` adds the actions reclaim and preempt."""

    def __init__(self, scene: Scene, conf: Path = SHIPPED, *, evict: bool = False) -> None:
        text = conf.read_text()
        if evict:
            text = text.replace("allocate,", "allocate, reclaim, preempt,")
        self.scene = scene
        self.stage = Stage(World(), text, steady=lambda: scene.now)
        self.stage.cache.clock = lambda: scene.now

    def fill(self) -> list[Played]:
        """Run the first three sessions, which place the initial jobs."""
        return [self.session() for _ in range(3)]

    def steady(self, sessions: int) -> list[Played]:
        """Run sessions, each after one step of the scene."""
        played = []
        for number in range(sessions):
            self.scene.step(number)
            played.append(self.session())
        return played

    def quiet(self) -> list[Played]:
        """Run three sessions without events, and return the last."""
        return [self.session() for _ in range(3)][-1:]

    def session(self) -> Played:
        """Deliver the scene's events, run one session, and let the scene react to its writes."""
        scene, stage = self.scene, self.stage
        for news in scene.news:
            stage.link.put(news) if type(news) is Deleted else stage.put(wire([news]))
        scene.news.clear()
        seconds, writes = self.decide(), stage.writes()
        for write in writes:
            scene.answer(write)
        scene.now += STEP_S
        kinds = Counter(map(type, writes))
        return Played(seconds, kinds[Bind], kinds[Evict], len(writes))

    def decide(self) -> float:
        """Run the timed part of a session and return its CPU seconds."""
        began = time.thread_time()
        self.stage.session()
        self.stage.cache.outbox.flush()
        return time.thread_time() - began
