"""fairshare with users as tenants, in the configuration that the chart makes of the team guide's values."""

import json

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.deploy.rendering import chart
from tests.support.plugins.configuring import without_stored_usage
from tests.support.plugins.fairshare_worlds import GPU, HOUR, OWN, answer_read, fair, plugin_of, use, used
from vcsched.kube.keys import RUNNING_ESTIMATE, USER
from vcsched.kube.link import WriteConfigMap


@pytest.fixture(scope="module")
def conf():
    objects = chart(custom={"scheduler_reclaim_enable": True, "scheduler_user_fairshare_enable": True})
    text = objects["ConfigMap/vcsched-scheduler-configmap"]["data"]["volcano-scheduler.conf"]
    return without_stored_usage(text)


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
@pytest.mark.parametrize(
    ("hours", "pods", "stated"),
    [(0.1, 1, {}), (1, 1, {}), (1, 1, {RUNNING_ESTIMATE: "2h"}), (30, 1, {}), (1, 2, {})],
)
def test_a_users_only_job_waits_only_for_a_colleagues_job_that_has_a_reservation(conf, plugin, hours, pods, stated):
    world = LiveWorld(conf.replace("proportion", plugin))
    world.nodes(8, cpu=4, resources={GPU: 1})
    sweep = [f"sweep{number}" for number in range(40)]
    for name in sweep:
        world.gang(name, pods=pods, requests={GPU: 1}, annotations={USER: "first", **stated})
    for _ in range(10):
        world.play()
        world.now += hours * HOUR / 10
    world.gang("only", pods=pods, requests={GPU: 1}, annotations={USER: "second"})
    ahead = any(world.job(name).reserved for name in sweep)

    for name in sweep[: 1 + ahead]:
        world.now += 60
        world.play(2)
        for index in range(pods):
            world.finish(f"{name}-{index}")
        world.play(2)

    assert (world.placed("only"), world.victims()) == (pods, [])


def first_of(world, place="annotations", namespace="a"):
    for user in "heavy", "light":
        world.gang(user, requests={GPU: 1}, namespace=namespace, **{place: {USER: user}})
    world.session()
    return [key.removesuffix("-0") for key in world.binds()]


@pytest.mark.parametrize("place", ["annotations", "labels", "group_annotations", "group_labels"])
@pytest.mark.parametrize(("tenants", "first"), [("users", "light"), ("namespaces", "heavy"), ("people", "heavy")])
def test_users_count_only_if_they_are_the_tenants(place, tenants, first):
    world = fair(tenants=tenants)
    use(world, "a", 1, **{place: {USER: "heavy"}})

    assert first_of(world, place) == [f"a/{first}"]


def test_a_new_name_gives_no_advantage_over_another_namespace():
    world = fair(tenants="users")
    use(world, "b", 1)
    use(world, "a", 2, annotations={USER: "heavy"})
    world.gang("job", requests={GPU: 1}, namespace="b")

    assert first_of(world) == ["b/job"]


def test_users_without_a_past_take_turns_in_one_session():
    world = fair(tenants="users", gpus=4)
    for number, user in enumerate("xxxxyyyy"):
        world.gang(f"{user}{number}", requests={GPU: 1}, annotations={USER: user})
    world.session()

    assert sorted(key.removeprefix("default/")[0] for key in world.binds()) == list("xxyy")


def started_with(data):
    world = fair(tenants="users", persistState="true")
    world.session()
    answer_read(world, data)
    return world


def test_a_released_state_gains_users_who_outlast_a_restart_and_count_once():
    before = started_with({"vcsched.json": OWN})
    before.session()
    before.reply()
    use(before, "a", 1, annotations={USER: "heavy"})
    data = before.of_type(WriteConfigMap)[-1].data

    world = started_with(data)
    world.now = before.now

    assert first_of(world) == ["a/light"]
    assert used(world) == used(world, "") == pytest.approx(5.12, abs=0.01)
    assert [list(json.loads(text)["queues"]["default"]) for text in data.values()] == [["a"], ["a"]]
    assert {each.namespace for each in plugin_of(world).past_use(world.job("light", "a").queue)} == {"", "a"}
