"""The judge finds what is wrong, and nothing where all is right. Most tests play a faulty scheduler themselves."""

import itertools
import random
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster.answers import Answers
from tests.system.week.cluster.scheduler import Replica
from tests.system.week.judge import advice, evictions, facts, reasons
from tests.system.week.judge.judge import Judge
from tests.system.week.judge.sentences import CAUSE, FACT, MISLEADS, faults_of, written
from tests.system.week.judge.situation import Situation
from tests.system.week.judge.view import Amounts, View
from tests.system.week.objects import GPU, MODEL
from vcsched.model.waiting import messages


@pytest.fixture
def stop_scheduling(monkeypatch):
    return lambda: monkeypatch.setattr(Replica, "session", lambda _: [])


@pytest.mark.slow
def test_the_judge_imports_nothing_from_vcsched():
    program = "import sys, tests.system.week.judge.judge; sys.exit('vcsched' in sys.modules)"

    assert subprocess.run([sys.executable, "-c", program], cwd=Path(__file__).parents[3]).returncode == 0


@pytest.mark.parametrize("one_rack", [False, True])
def test_its_fit_agrees_with_trying_every_placement(cluster_of, one_rack):
    cluster, rng, answers = cluster_of("shipped", h100=6, a100=1), random.Random(1), set()
    cluster.nodes.drain("h0")
    job = cluster.submit("gang", "a", size=3, gpus=3, cpu=10, model="h100", one_rack=one_rack)
    view, racks = View(cluster), {"h1": 0, "h2": 0, "h3": 0, "h4": 1, "h5": 1}

    for _ in range(200):
        free = {node: Amounts(rng.randrange(9), rng.randrange(40), 100) for node in view.nodes}
        fits = any(
            all(free[node].gpus >= 3 * pods and free[node].cpu >= 10 * pods for node, pods in Counter(nodes).items())
            for nodes in itertools.combinations_with_replacement(racks, 3)
            if not one_rack or len(set(map(racks.get, nodes))) == 1
        )
        assert bool(view.fit(job, free)) == fits
        answers.add(fits)

    assert answers == {False, True}


@pytest.mark.slow
def test_a_reason_that_reaches_the_pods_in_the_session_after_a_sample_is_no_fault(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    sums = Judge(cluster).findings.sums
    cluster.submit("first", "a", gpus=8, estimate_s=2 * HOUR)
    cluster.run(47 * MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8)  # it reserves in the session on the hour
    on_pod = {}

    cluster.run(15 * MINUTE, lambda: on_pod.update({cluster.clock.now % HOUR: cluster.pod_reason(gang)}))

    assert on_pod[0] != on_pod[MINUTE] == messages.RESERVED.brief
    assert (sums["pod"]["samples"], sums["pod faults"]) == (1, {})


@pytest.mark.slow
def test_a_needed_reclaim_has_no_flaw(cluster_of):
    cluster = cluster_of("impatient", h100=2)
    sums = Judge(cluster).findings.sums
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(MINUTE)

    cluster.submit("owner", "b", gpus=8)
    cluster.run(59 * MINUTE)

    assert sums.pop("checked") == {"binds": 3, "evictions": 1}
    assert sums == {"GPU-hours": pytest.approx({"in service": 16, "working": 16}), "evictions": {evictions.EVICTED: 1}}


def test_idle_gpus_count_once_and_only_within_the_capability(cluster_of, stop_scheduling):
    cluster = cluster_of("shipped", h100=2)
    cluster.set_capability("a", 4)
    for number, (team, gpus) in enumerate([("a", 4), ("a", 4), ("b", 8), ("b", 8)]):
        cluster.submit(f"job-{number}", team, gpus=gpus)
    cluster.restart_scheduler()
    stop_scheduling()
    findings = Judge(cluster).findings

    cluster.run(65 * MINUTE)

    assert findings.sums["idle"].total() == pytest.approx(4 + 8)
    assert findings.hours["waits"] == pytest.approx([65 / 60] * 4)
    assert (findings.sums["pod"]["samples"], findings.sums["pod"][reasons.NAMES_CAUSE]) == (4, 0)


def test_the_surviving_ranks_of_a_gang_count_as_held(cluster_of, stop_scheduling):
    cluster = cluster_of("shipped", h100=3)
    cluster.submit("train", "a", size=3, gpus=8)
    cluster.run(MINUTE)
    stop_scheduling()
    sums = Judge(cluster).findings.sums

    cluster.nodes.fail("h0")
    cluster.run(HOUR)

    assert sums["broken"] == {"a pod is on a dead node": pytest.approx(16)}


@pytest.mark.slow
@pytest.mark.parametrize(("a100", "gpus", "hours"), [(0, 4, (1, 0)), (2, 4, (0, 1)), (0, 8, (0, 0))])
def test_a_wait_for_borrowed_gpus_counts_if_the_job_is_within_its_share(cluster_of, a100, gpus, hours):
    cluster = cluster_of("shipped", h100=2, a100=a100)
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8, model="h100")
    cluster.run(MINUTE)
    sums = Judge(cluster).findings.sums

    cluster.submit("owner", "b", size=2, gpus=gpus, model="h100")
    cluster.run(65 * MINUTE)

    assert (sums["owed"].total(), sums["owed of type"].total()) == pytest.approx(hours)


def test_an_eviction_beside_idle_nodes_has_all_its_flaws_counted(cluster_of, stop_scheduling):
    cluster = cluster_of("shipped", h100=6)
    victim = cluster.submit("victim", "a", size=2, gpus=8)
    cluster.run(MINUTE)
    stop_scheduling()
    sums, preemptor = Judge(cluster).findings.sums, cluster.submit("preemptor", "b", gpus=8)

    cluster.nodes.drain(victim.pods[0].node)
    cluster.on_session(victim.pods[:1], preemptor.pods)
    cluster.run(5 * MINUTE)

    expected = evictions.EVICTED, evictions.NEEDLESS, evictions.USELESS, evictions.WITHIN_SHARE, evictions.PARTIAL
    assert sums["evictions"] == dict.fromkeys(expected, 1)


@pytest.mark.slow
@pytest.mark.parametrize(("a100", "needless"), [(1, 0), (2, 1)])
def test_a_protected_preemptor_fits_an_idle_type_only_within_its_share(cluster_of, stop_scheduling, a100, needless):
    cluster = cluster_of("shipped", h100=2, a100=a100)
    victim = cluster.submit("victim", "a", size=2, gpus=8, model="h100")
    cluster.run(MINUTE)
    stop_scheduling()
    sums, preemptor = Judge(cluster).findings.sums, cluster.submit("preemptor", "b", gpus=8, is_protected=True)

    cluster.nodes.drain(victim.pods[0].node)
    cluster.on_session(victim.pods[:1], preemptor.pods)

    assert sums["evictions"][evictions.NEEDLESS] == needless


@pytest.mark.slow
def test_what_was_freed_for_an_earlier_preemptor_is_not_free_for_a_later_one(cluster_of):
    cluster = cluster_of("impatient", h100=4)
    for number in range(4):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(MINUTE)
    sums = Judge(cluster).findings.sums

    cluster.submit("first", "b", gpus=8)
    cluster.run(MINUTE, lambda: cluster.evicted)
    cluster.submit("second", "b", gpus=8)
    cluster.run(10 * MINUTE)

    assert sums["evictions"] == {evictions.EVICTED: 2}


@pytest.mark.parametrize(
    ("idle", "started", "after_s", "needless"),
    [(0, 2, 30, 0), (0, 1, 30, 2), (0, 2, 2 * MINUTE, 2), (1, 2, 30, 2)],
    ids=["both start", "one starts", "they start late", "beside an idle node"],
)
def test_an_array_task_without_a_nomination_justifies_an_eviction_by_taking_its_gpus(
    cluster_of, stop_scheduling, idle, started, after_s, needless
):
    cluster = cluster_of("shipped", h100=2 + idle)
    victims = [cluster.submit(f"victim-{number}", "a", gpus=8).pods[0] for number in range(2)]
    cluster.run(MINUTE)
    tasks = cluster.submit_array("array", "b", [HOUR] * 3, gpus=8)
    cluster.restart_scheduler()
    stop_scheduling()
    sums = Judge(cluster).findings.sums

    for pod in victims:
        cluster.cancel(pod.job)
    cluster.on_session(victims, tasks[0].pods)
    cluster.run(after_s)
    for task, pod in zip(tasks[:started], victims, strict=False):
        cluster._api.registry.bind("b", task.pods[0].obj["metadata"]["name"], {"target": {"name": pod.node}})
    cluster.run(5 * MINUTE)

    assert sums["evictions"][evictions.NEEDLESS] == needless


@pytest.fixture
def busy(cluster_of):
    """A cluster whose H100s are taken, beside an idle A100 node. Team a may use 8 GPUs."""
    cluster = cluster_of("shipped", h100=1, a100=1)
    cluster.set_capability("a", 8)
    cluster.submit("full", "b", gpus=8, model="h100")
    cluster.run(HOUR)
    return cluster


def told(name, **changes):
    """Return a cause with the facts that are true for a job of 8 H100s in the `busy` cluster, but for some changes."""
    true = {"resource": GPU, "unit": "GPU", "units": "GPUs", "free": "0", "total": "8", "who": "this pod", "needs": "8"}
    true |= {"where": " on the only node that it can use", "users": "", "each": "this pod", "most": "0", "queue": "a"}
    true |= {"usage": f"{GPU} 8", "limits": f"{GPU} 8", "missing": f"{GPU} 8", "alone": " on its own"}
    message = getattr(messages, name)
    return {"name": name, "code": message.code, "sentence": message.sentence, "facts": true | changes}


GANG = {"who": "this gang", "needs": "16"}
CPUS = {"resource": "cpu", "unit": "CPU", "units": "CPUs", "free": "94", "total": "96", "needs": "95"}
HELD = {"holder": "a job of queue b", "purpose": "which has a reservation", "until": ""}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "causes", "faults"),
    [
        ({}, [told("NONE_FREE")], []),
        ({}, [], [CAUSE]),
        ({}, [{"name": "completed", "code": "completed", "sentence": "it has completed", "facts": {}}], [CAUSE]),
        ({}, [told("TOO_FEW_FREE", free="8", total="16", where="")], [FACT]),
        ({}, [told("TOO_FEW_FREE", free="3")], [FACT]),
        ({"cpu": 95}, [told("TOO_FEW_FREE", **CPUS)], [MISLEADS]),
        ({}, [told("NONE_FREE", users=": 1 job uses 17.5 of 16")], [FACT]),
        ({}, [told("NONE_FREE", **CPUS)], [FACT, MISLEADS]),
        ({}, [told("SCATTERED")], []),
        ({}, [told("SCATTERED", most="2")], [FACT]),
        ({}, [told("OVER_CAPABILITY"), told("NONE_FREE")], [CAUSE, FACT]),
        ({"model": "a100"}, [told("RESERVED", nodes="1 node is", time="01:30 UTC")], [CAUSE, FACT]),
        ({"model": "a100"}, [told("NODE_HELD", node="h0", **HELD)], [FACT]),
        ({"size": 2}, [told("OVER_CAPABILITY", usage=f"{GPU} 4", **GANG)], [FACT]),
        ({}, [told("RESERVED", nodes="1 node is", time="00:30 UTC")], [FACT]),
        ({"model": "H100"}, [told("NONE_FREE")], [CAUSE, FACT]),
        ({"model": "H100"}, [told("NO_MATCH", rule=f"node selector {MODEL}=H100")], []),
        ({"tolerates": False}, [told("NONE_FREE")], [CAUSE, FACT]),
        ({"size": 2}, [told("RAISE_CAPABILITY", **GANG)], []),
        ({"size": 2}, [told("RAISE_CAPABILITY", usage=f"{GPU} 8 (4 taken)", **GANG)], [FACT]),
    ],
)
def test_a_reason_is_compared_with_the_cluster(busy, options, causes, faults):
    job = busy.submit("job", "a", **{"gpus": 8, "model": "h100"} | options)
    answer = {"scopes": [], "causes": causes, "notes": []}

    found = {kind for kind, _ in faults_of(View(busy), job, written(answer), answer)}
    verdicts = facts.check_parts(Situation(busy.api, busy.clock.now, Answers(busy)), "a/job", answer)

    assert found | {FACT for each in verdicts if each.result == facts.WRONG} == set(faults)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "outcome"),
    [
        ("one more node like h0", advice.STARTS),
        ("2 more nodes like a0", advice.FAILS),
        ("wait for b/full to end", advice.STARTS),
        (f"raise its capability by {GPU} 8", advice.FAILS),
        ("a higher priority", advice.NOT_FOLLOWED),
    ],
)
def test_advice_is_followed_in_a_copy(busy, text, outcome):
    job = busy.submit("job", "a", gpus=8, model="h100")
    busy.run(MINUTE)

    assert advice.follow(busy, View(busy), job, text) == outcome
    assert not busy.starts(job, 5 * MINUTE)
