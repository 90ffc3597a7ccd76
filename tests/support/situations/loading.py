"""Load a file of `cases` into a `LiveWorld`. The first lines of each file state the situation and the right result."""

from pathlib import Path
from typing import Any

import yaml

from tests.support.actions.playing import LiveWorld

CASES = Path(__file__).parent / "cases"


def documents(name: str) -> list[dict[str, Any]]:
    """The objects of a case, its ConfigMap included."""
    text = (CASES / f"{name.removesuffix('.yaml')}.yaml").read_text()
    return [obj for obj in yaml.safe_load_all(text) if obj]


def conf_of(name: str) -> str:
    """The scheduler.conf of a case."""
    return next(obj for obj in documents(name) if obj["kind"] == "ConfigMap")["data"]["volcano-scheduler.conf"]


def load(name: str, *, compatibility: str = "", **options: Any) -> LiveWorld:
    """A world with the case's configuration and objects; no session has run yet.

    `compatibility` is added to the configuration, for example `"profile: reference"`. `options` are those of
    `LiveWorld`. Pods get the priority of their class, as from the API server.
    """
    world = LiveWorld(conf_of(name) + (f"\ncompatibility: {{{compatibility}}}\n" if compatibility else ""), **options)
    objects = [obj for obj in documents(name) if obj["kind"] != "ConfigMap"]
    classes = {obj["metadata"]["name"]: obj["value"] for obj in objects if obj["kind"] == "PriorityClass"}
    for obj in objects:
        if obj["kind"] == "Queue" and obj["metadata"]["name"] == "default":
            world.remove("Queue", "default")
        if obj["kind"] == "Pod" and obj["spec"].get("priorityClassName") in classes:
            obj["spec"].setdefault("priority", classes[obj["spec"]["priorityClassName"]])
        world.add(obj)
    return world
