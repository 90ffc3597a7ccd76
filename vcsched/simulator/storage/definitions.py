"""The CustomResourceDefinitions that the project installs, and the defaults of their schemas.

`simulator/first` is a link to `deploy/first`, so that its files are in the package. Schemas are not validated.
"""

import copy
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from vcsched.simulator.storage.store import Obj

_FIRST = Path(__file__).parents[1] / "first"


@cache
def definitions() -> tuple[Obj, ...]:
    """Return the CRDs as users install them. They are read once, and must not be changed."""
    documents = (
        yaml.load(file.read_text(encoding="utf-8"), yaml.CSafeLoader) for file in sorted(_FIRST.glob("*.yaml"))
    )
    return tuple(each for each in documents if each["kind"] == "CustomResourceDefinition")


def defaults_of(schema: Obj) -> Obj:
    """Return a copy of a CRD's schema that has only the fields with defaults, and their parents.

    `fill_defaults` runs for every write, and is faster with this smaller schema.
    """
    found = {"default": schema["default"]} if "default" in schema else {}
    fields = {name: inner for name, field in schema.get("properties", {}).items() if (inner := defaults_of(field))}
    if fields:
        found["properties"] = fields
    if "items" in schema and (items := defaults_of(schema["items"])):
        found["items"] = items
    return found


def fill_defaults(schema: Obj, value: Any) -> None:
    """Give missing and null fields their defaults, in place.

    A missing nested object is not created, even if its fields have defaults.
    """
    if isinstance(value, list) and "items" in schema:
        for item in value:
            fill_defaults(schema["items"], item)
    elif isinstance(value, dict):
        for name, field in schema.get("properties", {}).items():
            if "default" in field and value.get(name) is None:
                value[name] = copy.deepcopy(field["default"])
            fill_defaults(field, value.get(name))
