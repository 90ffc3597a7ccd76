"""What the simulator knows of custom resources is what the CRDs in `deploy/first` say."""

from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.simulator.kinds import KINDS
from vcsched.controllers import kinds
from vcsched.simulator.http.columns import columns
from vcsched.simulator.storage import admission, seed
from vcsched.simulator.storage.resources import BY_KIND, Resource

FIRST = Path(__file__).parents[2] / "deploy" / "first"
FIELDS = ("group", "scope")


def published(kind: str) -> dict[str, Any]:
    documents = (yaml.load(file.read_text(), yaml.CSafeLoader) for file in FIRST.glob("*.yaml"))
    return next(each for each in documents if each.get("spec", {}).get("names", {}).get("kind") == kind)


def schema_defaults(schema: dict[str, Any], given: Any) -> Any:
    """The value with the schema's defaults filled in, as a real API server does."""
    if schema.get("type") == "object" and isinstance(given, dict):
        filled = dict(given)
        for name, field in schema.get("properties", {}).items():
            if name not in filled and "default" in field:
                filled[name] = field["default"]
            if name in filled:
                filled[name] = schema_defaults(field, filled[name])
        return filled
    if schema.get("type") == "array" and isinstance(given, list):
        return [schema_defaults(schema["items"], each) for each in given]
    return given


def served(kind: str) -> Resource:
    spec = published(kind)["spec"]
    return BY_KIND[f"{spec['group']}/{spec['versions'][0]['name']}", kind]


@pytest.mark.parametrize("kind", KINDS)
def test_names_columns_and_subresources_agree(kind: str) -> None:
    theirs = published(kind)["spec"]
    ours = next(obj for obj in seed.objects() if obj.get("spec", {}).get("names", {}).get("kind") == kind)["spec"]
    assert {key: ours[key] for key in (*FIELDS, "names")} == {key: theirs[key] for key in (*FIELDS, "names")}
    mine, published_version = ours["versions"][0], theirs["versions"][0]
    for key in ("name", "additionalPrinterColumns", "subresources"):
        assert mine.get(key) == published_version.get(key)
    assert served(kind).status == ("status" in published_version.get("subresources", {}))
    assert [each.name for each in served(kind).columns or ()] == [
        each["name"] for each in mine["additionalPrinterColumns"]
    ]


def test_every_resource_that_the_controllers_use_is_served() -> None:
    used = [each for each in vars(kinds).values() if isinstance(each, kinds.Resource)]
    missing = [each for each in used if (each.api_version, each.kind) not in BY_KIND]

    assert missing == [kinds.ACCESS_REVIEW]  # a review is answered, not stored


def test_a_date_column_shows_the_time_since_its_own_field() -> None:
    (cell,) = (each for each in columns(served("CronJob")) if each.name == "LAST SCHEDULE")
    never = {"metadata": {"creationTimestamp": "2020-01-01T00:00:00Z"}}

    assert cell.of(never) is None
    assert cell.of(never | {"status": {"lastScheduleTime": "2999-01-01T00:00:00Z"}}) == "0s"


@pytest.mark.parametrize(
    ("kind", "spec"),
    [
        ("Queue", {}),
        ("Queue", {"weight": 3, "dequeueStrategy": "fifo"}),
        ("PodGroup", {"minMember": 1}),
        ("PodGroup", {"networkTopology": {}, "subGroupPolicy": [{"name": "a", "networkTopology": {}}]}),
        ("Job", {"tasks": [{"partitionPolicy": {"networkTopology": {}}}, {"maxRetry": 0}]}),
        ("CronJob", {"schedule": "@daily"}),
        ("JobFlow", {}),
        ("NamespaceQueue", {}),
    ],
)
def test_defaults_agree(kind: str, spec: dict[str, Any]) -> None:
    schema = published(kind)["spec"]["versions"][0]["schema"]["openAPIV3Schema"]
    theirs = schema_defaults(schema, {"metadata": {}, "spec": spec})
    ours = {"metadata": {}, "spec": yaml.safe_load(yaml.safe_dump(spec))}
    admission.defaults(served(kind), ours)
    assert ours == theirs
