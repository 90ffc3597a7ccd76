"""What tests of plugins need: a world with a chosen configuration, and questions to a plugin alone."""

from tests.support.harness import SessionWorld
from vcsched.framework.combining import Explained
from vcsched.model.task import Task
from vcsched.model.waiting.notes import Why
from vcsched.simulator.gangs import Gang


def world_with(*plugins: str, actions: str = "allocate", **settings: object) -> SessionWorld:
    """A world whose configuration has one tier with these plugins; `settings` go beside the tiers.

    A plugin may be given with arguments: `overcommit {overcommit-factor: 2}`.
    """
    entries = []
    for plugin in plugins:
        name, _, arguments = plugin.partition(" ")
        entries.append(f"  - name: {name}" + (f"\n    arguments: {arguments}" if arguments else ""))
    extra = "\n".join(f"{key}: {value}" for key, value in settings.items())
    return SessionWorld(f'actions: "{actions}"\n{extra}\ntiers:\n- plugins:\n' + "\n".join(entries) + "\n")


def said(point: Explained, *args: object) -> str:
    """The sentence of the plugin that refuses; "" if none does, or it has none."""
    explainer = point.explainer(*args)
    why = explainer() if explainer is not None else ""
    return why.sentence if isinstance(why, Why) else why


def metric(world: SessionWorld, series: str) -> float:
    """The value of a series, named as `/metrics` has it. KeyError if there is none."""
    for line in world.scheduler.metrics.exposition().decode().splitlines():
        name, _, value = line.rpartition(" ")
        if name == series:
            return float(value)
    raise KeyError(series)


def tasks(world: SessionWorld, gang: str) -> list[Task]:
    """The tasks of a gang, in the order of their pods."""
    return list(world.job(gang).tasks.values())


def behind_its_limit(world: SessionWorld, on: str, pods: int) -> Gang:
    """In the queue `limited` these pods run, and the gang `large` has waited so long that its share is kept."""
    world.queue("limited", capability={"cpu": 6})
    runs = world.running("runs", on=on, pods=pods, cpu=1, queue="limited")
    world.gang("large", cpu=4, phase="Inqueue", queue="limited")
    world.now += 120
    world.session()
    return runs
