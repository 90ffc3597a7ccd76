"""extender, against an HTTP server that speaks Volcano's protocol (spec 06 §8)."""

import json
import threading
import time
from contextlib import contextmanager

import msgspec
import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry, warnings_in
from tests.support.stub_server import serving
from vcsched.plugins.extender.protocol import Priorities, Victim, Vote, decode
from vcsched.simulator.world import role


@contextmanager
def extended(verbs, arguments=None, *, actions="enqueue, allocate", **sections):
    """A world whose extender has these functions as verbs. `world.calls` has the verbs and bodies that it got."""
    calls = []

    def answer(path, body, _):
        if path[1:] not in verbs:
            return 404, {}
        calls.append((path[1:], json.loads(body)))
        return verbs[path[1:]](json.loads(body))

    with serving(answer) as url:
        given = {"urlPrefix": f"{url}/", "httpTimeout": "60s", "sessionWait": "60s", **(arguments or {})}
        given |= {f"{verb}Verb": verb for verb in verbs}
        plugin = entry("extender", {f"extender.{key}": value for key, value in given.items()})
        world = SessionWorld(conf(["gang", plugin], ["priority", "predicates"], actions=actions, **sections))
        world.calls = calls
        world.node("a", cpu=2)
        world.node("b", cpu=2)
        yield world


def run_until(world, condition):
    deadline = time.monotonic() + 30
    while not (world.session(), condition())[1]:
        assert time.monotonic() < deadline
        time.sleep(0.002)


def test_nodes_are_filtered_by_the_fields_that_volcano_sends():
    def predicate(body):
        wanted = body["task"]["Pod"]["metadata"]["annotations"]["example.com/node"]
        assert (body["task"]["Resreq"]["MilliCPU"], body["node"]["Allocatable"]["MilliCPU"]) == (1000, 2000)
        return {} if body["node"]["Name"] == wanted else {"status": "not this one", "code": 3}

    with extended({"predicate": predicate}) as world:
        for name in ("none", "b", "a"):
            world.gang(name, cpu=1, annotations={"example.com/node": name})
        run_until(world, lambda: len(world.binds()) == 2 and "2 not this one" in world.why("none"))
    assert world.binds() == {"default/a-0": "a", "default/b-0": "b"}


def test_an_extender_with_state_sees_each_placement_before_the_next_question():
    taken = set()
    verbs = {
        "onSessionOpen": lambda body: {},
        "predicate": lambda body: {"status": "taken", "code": 2} if body["node"]["Name"] in taken else {},
        "allocateFunc": lambda body: taken.add(body["task"]["NodeName"]) or {},
        "deallocateFunc": lambda body: taken.remove(body["task"]["NodeName"]) or {},
        "onSessionClose": lambda body: {},
    }
    with extended(verbs) as world:
        world.gang("three", pods=3, cpu=1)
        world.gang("two", pods=2, cpu=1)
        run_until(world, lambda: world.bound("two"))
        assert (sorted(world.binds().values()), taken) == (["a", "b"], {"a", "b"})
        verb, cluster = world.calls[0]
        assert (verb, world.calls[-1][0]) == ("onSessionOpen", "onSessionClose")
        assert cluster["Jobs"]["default/two"]["TaskStatusIndex"]["1"] == cluster["Jobs"]["default/two"]["Tasks"]
        assert (set(cluster["Nodes"]), cluster["Queues"]["default"]["Weight"]) == ({"a", "b"}, 1)
        world.session(2)
        world.calls.clear()
        world.session(2)
        assert world.calls == []


def test_scores_choose_the_node_and_only_managed_pods_are_asked_about():
    verbs = {
        "prioritize": lambda body: {"nodeScore": {node["Name"]: float(node["Name"] == "b") for node in body["nodes"]}}
    }
    with extended(verbs, {"managedResources": "memory"}) as world:
        world.gang("plain", cpu=1)
        world.gang("managed", cpu=1, memory=1)
        run_until(world, lambda: len(world.binds()) == 2)
    assert world.binds() == {"default/plain-0": "a", "default/managed-0": "b"}
    assert {body["task"]["Name"] for _, body in world.calls} == {"managed-0"}


@pytest.mark.slow
def test_it_is_asked_about_no_more_nodes_than_needed():
    with extended({"onSessionOpen": lambda body: {}, "predicate": lambda body: {}}) as world:
        world.nodes(200)
        world.gang("job", cpu=1)
        run_until(world, lambda: world.bound("job"))
    assert 100 <= sum(verb == "predicate" for verb, _ in world.calls) < 120


@pytest.mark.parametrize(
    ("verb", "no", "yes", "reason"),
    [
        ("jobEnqueueable", {"status": -1}, {"status": 0}, "does not admit it"),
        ("queueOverused", {"overused": True}, {}, "calls queue default overused"),
        ("jobReady", {"status": False}, {"status": True}, "says that it is not ready"),
        ("allocateFunc", {"errorMessage": "no licence"}, {}, "no licence"),
        ("predicate", {"status": "no licence"}, {}, "no licence"),
        # As Go's decoder reads them.
        ("predicate", {"Status": "no licence", "Code": 2}, {"Status": None, "Code": None}, "no licence"),
        ("predicate", b'{"status": "", "STATUS": "no licence \xff"}', None, "no licence"),
        ("jobEnqueueable", {"Status": -1}, {"Status": 1}, "does not admit it"),
        ("queueOverused", {"Overused": True}, {"Overused": None}, "calls queue default overused"),
        ("jobReady", {}, {"Status": True}, "says that it is not ready"),
        ("allocateFunc", {"ErrorMessage": "no licence"}, {"errorMessage": None}, "no licence"),
    ],
)
def test_a_refused_job_says_why_and_starts_when_the_extender_changes_its_mind(verb, no, yes, reason):
    answers = [no]
    with extended({verb: lambda body: answers[-1]}) as world:
        world.gang("job", cpu=1)
        run_until(world, lambda: reason in world.why("job"))
        assert world.bound("job") == 0
        answers.append(yes)
        world.now += 31
        run_until(world, lambda: world.bound("job"))


@pytest.mark.parametrize("spared", [{"low-a-0"}, {"low-a-0", "low-b-0"}])
def test_its_veto_over_victims_holds_against_later_tiers(spared):
    def preemptable(body):
        victims = [task for task in body["evictees"] if task["Name"] not in spared]
        return {"status": 1, "victims": [*victims, {"UID": "not-a-candidate"}]}

    with extended({"preemptable": preemptable}, actions="enqueue, allocate, preempt") as world:
        world.priority_class("high", 100)
        for node in "ab":
            world.running(f"low-{node}", on=node, cpu=2, min_member=0)
        world.gang("urgent", cpu=2, priority_class="high")
        run_until(world, lambda: world.evicted() if len(spared) == 1 else len(world.calls) >= 2)
        world.session(3)
    assert world.evicted() == ([] if len(spared) == 2 else ["default/low-b-0"])


def test_nothing_is_evicted_for_a_node_that_it_refuses():
    refusal = {"status": "never", "code": 2}
    with extended({"predicate": lambda body: refusal}, actions="enqueue, allocate, preempt") as world:
        world.priority_class("high", 100)
        world.running("low", on=["a", "b"], cpu=2, min_member=0)
        world.gang("urgent", cpu=2, priority_class="high")
        run_until(world, lambda: len(world.calls) >= 2)
        world.session(3)
        assert world.evicted() == []
        refusal.clear()
        world.now += 31
        run_until(world, world.evicted)


def test_while_it_hangs_sessions_go_on_and_only_its_jobs_wait():
    released = threading.Event()
    with extended({"predicate": lambda body: released.wait(60) and {}}, {"managedResources": ["memory"]}) as world:
        world.gang("managed", pods=2, cpu=1, memory=1)
        world.gang("plain", cpu=1)
        world.session(3)
        assert (world.bound("plain"), world.bound("managed")) == (1, 0)
        assert "waits for the extender's answer" in world.why("managed")
        released.set()
        run_until(world, lambda: world.bound("managed") == 2)


def test_a_slow_extender_is_used_without_waiting_for_it():
    with extended(
        {"predicate": lambda body: {}, "jobReady": lambda body: {"status": True}}, {"sessionWait": "1ns"}
    ) as world:
        world.gang("job", pods=4, cpu=1)
        run_until(world, lambda: world.bound("job") == 4)


@pytest.mark.slow
@pytest.mark.parametrize("is_ignorable", [False, True])
def test_an_endpoint_that_is_down_costs_one_timeout_and_is_retried_with_back_off(is_ignorable, caplog):
    released = threading.Event()
    with extended(
        {"predicate": lambda body: released.wait(60) and {}}, {"httpTimeout": "200ms", "ignorable": is_ignorable}
    ) as world:
        world.gang("job", pods=2, cpu=1)
        run_until(world, lambda: world.bound("job") or "the extender is down" in world.why("job"))
        world.gang("more", cpu=1)
        world.session(3)
        assert (len(world.binds()), len(world.calls) <= 1) == (3 if is_ignorable else 0, True)
        released.set()
        run_until(world, lambda: setattr(world, "now", world.now + 1) or len(world.binds()) == 3)
    assert len(warnings_in(caplog)) == 1


@pytest.mark.parametrize(
    ("answer", "reason"),
    [(b"<html>", "HTML, not JSON"), ((500, {}), "status 500"), (b" " * (11 << 20), "longer than 10 MiB")],
    ids=["html", "500", "long"],
)
def test_a_bad_answer_gives_one_warning_and_the_job_waits(answer, reason, caplog):
    with extended({"jobEnqueueable": lambda body: answer}) as world:
        world.gang("job", cpu=1)
        run_until(world, lambda: reason in world.why("job"))
        world.gang("another", cpu=1)
        world.session()
    assert (world.binds(), len(warnings_in(caplog))) == ({}, 1)


def test_under_the_reference_profile_the_first_session_waits_for_it():
    with extended({"predicate": lambda body: {}}, compatibility={"profile": "reference"}) as world:
        world.gang("job", cpu=1)
        world.session()
    assert world.bound("job") == 1


def test_a_trial_makes_no_calls():
    with extended({"allocateFunc": lambda body: {}}) as world:
        world.gang("job", cpu=1)
        world.sync()
        world.cache.detach()
        world.session()
    assert (world.bound("job"), world.calls) == (1, [])


def test_its_refusals_hold_when_a_gang_of_unequal_pods_is_rearranged():
    def predicate(body):
        return {"status": "only b", "code": 3} if body["node"]["Name"] != "b" else {}

    with extended({"predicate": predicate}, compatibility={"extenderBlocks": True}) as world:
        world.gang("job", roles={"small": role(1, cpu=1), "large": role(1, cpu=2)})
        world.session(2)
    assert world.binds() == {}


def test_keys_of_victims_match_in_any_case_and_names_of_nodes_keep_theirs():
    assert decode(b'{"Status": 1, "Victims": [{"uid": "u"}]}', Vote) == Vote(1, [Victim("u")])
    assert decode(b'{"NodeScore": {"A": 1, "a": null}}', Priorities) == Priorities({"A": 1, "a": 0})


@pytest.mark.parametrize("answer", [b"[]", b'{"Status": "1"}', b'{"Victims": [1]}', b"[" * 100_000], ids=range(4))
def test_an_answer_of_another_form_is_an_error_and_no_consent(answer):
    with pytest.raises(msgspec.DecodeError):
        decode(answer, Vote)
