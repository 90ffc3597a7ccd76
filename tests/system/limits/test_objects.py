"""Lists of pods, PodGroups and the configuration: accepted at their limit, refused with a reason beyond it."""

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.support.caps import capped
from tests.support.harness import SessionWorld
from vcsched.cache.gangs import successors
from vcsched.conf import reader
from vcsched.conf.findings import ConfigurationError
from vcsched.kube.objects.base import PREFERRED, REQUIRED
from vcsched.model import limits

__all__ = ["capped"]

HOST = "kubernetes.io/hostname"
PAGE = Path(__file__).parents[3] / "docs/reference/limits.md"


def names(n: int) -> list[str]:
    return [f"k{number}" for number in range(n)]


def absent(n: int) -> list[dict[str, Any]]:
    return [{"key": key, "operator": "DoesNotExist"} for key in names(n)]


def but_one(n: int) -> list[dict[str, Any]]:
    return [{"key": HOST, "operator": "NotIn", "values": [value]} for value in names(n)]


def none_of(n: int) -> list[dict[str, Any]]:
    return [{"key": "k", "operator": "NotIn", "values": names(n)}]


def spread(*selectors: Any) -> dict[str, Any]:
    each = {"maxSkew": 1, "topologyKey": HOST, "whenUnsatisfiable": "DoNotSchedule"}
    return {"topologySpreadConstraints": [{**each, "labelSelector": selector} for selector in selectors]}


def apart(*selectors: Any) -> dict[str, Any]:
    terms = [{"topologyKey": HOST, "labelSelector": selector} for selector in selectors]
    return {"affinity": {"podAntiAffinity": {REQUIRED: terms}}}


def on_nodes(*terms: Any) -> dict[str, Any]:
    preferred = [{"weight": 1, "preference": {"matchExpressions": term}} for term in terms]
    return {"affinity": {"nodeAffinity": {PREFERRED: preferred}}}


PODS: dict[str, tuple[int, Callable[[int], dict[str, Any]]]] = {
    "spec.topologySpreadConstraints": (
        limits.SPREAD_CONSTRAINTS, lambda n: spread(*({"matchLabels": {key: "v"}} for key in names(n)))
    ),
    "keys of spec.topologySpreadConstraints": (limits.REQUIREMENTS, lambda n: spread({"matchExpressions": absent(n)})),
    "terms of spec.affinity.podA": (limits.POD_TERMS, lambda n: apart(*({"matchLabels": {k: "v"}} for k in names(n)))),
    "keys of spec.affinity.podA": (limits.REQUIREMENTS, lambda n: apart({"matchLabels": dict.fromkeys(names(n), "v")})),
    "values of spec.affinity.podA": (limits.VALUES, lambda n: apart({"matchExpressions": none_of(n)})),
    "terms of spec.affinity.nodeAffinity": (limits.NODE_TERMS, lambda n: on_nodes(*([each] for each in but_one(n)))),
    "expressions of spec.affinity.nodeAffinity": (limits.NODE_REQUIREMENTS, lambda n: on_nodes(but_one(n))),
    "keys of spec.affinity.nodeAffinity": (limits.NODE_KEYS, lambda n: on_nodes(absent(n))),
    "values of spec.affinity.nodeAffinity": (limits.VALUES, lambda n: on_nodes(none_of(n))),
    "spec.nodeSelector": (limits.NODE_KEYS, lambda n: {"nodeSelector": dict.fromkeys(names(n), "v")}),
    "spec.tolerations": (limits.TOLERATIONS, lambda n: {"tolerations": [{"key": key} for key in names(n)]}),
    "spec.volumes": (limits.VOLUMES, lambda n: {"volumes": [{"name": key, "emptyDir": {}} for key in names(n)]}),
    "spec.containers": (limits.CONTAINERS, lambda n: {"initContainers": [{"name": key} for key in names(n - 1)]}),
    "ports": (
        limits.PORTS, lambda n: {"containers": [{"name": "c", "ports": [{"hostPort": p + 1} for p in range(n)]}]}
    ),
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("field", PODS)
def test_a_pod_is_placed_at_a_limit_and_refused_beyond_it(world: SessionWorld, field: str, capped: Any) -> None:
    limit, spec = PODS[field]
    world.nodes(3, cpu=4, labels=dict.fromkeys(names(limits.NODE_KEYS), "v"))
    for name, length in (("at", limit), ("beyond", limit + 1), ("far", max(limit + 1, 10_000))):
        world.gang(name, cpu=1, spec=spec(length))

    def decide() -> Any:
        world.session()
        return sorted(world.binds()), world.why("beyond"), world.why("far")

    bound, beyond, far = capped(decide)

    assert bound == ["default/at-0"]
    assert field in beyond
    assert f"{limit + 1:,} entries, but at most {limit:,} are supported" in beyond
    assert "are supported" in far


def test_a_podgroup_beyond_a_limit_is_refused_and_an_edit_keeps_the_last_good_spec(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    new, old = (world.gang(name, cpu=1).group for name in ("new", "old"))
    new["spec"]["subGroupPolicy"] = [{"name": name} for name in names(limits.POLICIES + 1)]
    world.sync()
    world.upsert([{**old, "spec": {**old["spec"], "minTaskMember": dict.fromkeys(names(limits.ROLES + 1), 1)}}])

    world.session()

    assert (world.bound("new"), world.bound("old")) == (0, 1)
    assert world.why("new").startswith("spec.subGroupPolicy: 257 entries, but at most 256 are supported")
    assert world.why("old").endswith("are supported; the previous spec stays in force")


@pytest.mark.slow
def test_placeholders_are_bounded_for_a_gang_and_in_all(
    world: SessionWorld, capped: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(successors, "MOST_GONE_IN_ALL", 1_500)
    world.nodes(1, cpu=4)
    for name in ("a", "b", "c"):
        group = world.gang(name, cpu=1, on="n-0", phase="Running", min_member=200_000).group
        group["spec"]["minTaskMember"] = dict.fromkeys(names(200), 1_000)
    world.gang("small", cpu=1, on="n-0", phase="Running", min_member=2)

    def placeholders() -> Any:
        world.sync()
        world.cache.drain()
        world.cache.successors.find_partially_bound()
        world.cache.successors.insert_placeholders()
        return {job.name: len(tasks) for job, tasks in world.cache.successors.expected.items()}

    assert capped(placeholders) == {"small": 1, "a": 1_000, "b": 499}


@pytest.mark.parametrize(
    ("limit", "text"),
    [
        (reader.MOST_ACTIONS, lambda n: f"actions: {', '.join(['allocate'] * n)}"),
        (reader.MOST_ITEMS, lambda n: f"actions: allocate\ntiers: {[{'plugins': []}] * n}"),
        (reader.MOST_ITEMS, lambda n: f"actions: allocate\ntiers: [plugins: {[{'name': k} for k in names(n)]}]"),
        (reader.MOST_ITEMS, lambda n: f"actions: allocate\nconfigurations: {[{'name': k} for k in names(n)]}"),
        (reader.MOST_KEYS, lambda n: f"actions: allocate\nmetrics: {dict.fromkeys(names(n), 'v')}"),
    ],
)
def test_a_configuration_is_refused_beyond_a_limit(limit: int, text: Callable[[int], str]) -> None:
    assert reader.parse(text(limit)).actions
    with pytest.raises(ConfigurationError, match=f"{limit + 1:,} entries, but at most {limit:,}"):
        reader.parse(text(limit + 1))


def test_the_page_states_every_limit_of_an_object() -> None:
    page = PAGE.read_text()
    stated = {name: value for name, value in vars(limits).items() if name.isupper()}
    assert [name for name, value in stated.items() if f"| {value:,} |" not in page] == []
