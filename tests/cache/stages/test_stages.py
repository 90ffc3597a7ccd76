"""Gangs whose operators create the pods in stages."""

import random
from functools import partial

import pytest
import yaml

from tests.matrix.configuration import configuration
from tests.support.workloads.operators import everything, executor, indexed, job_set, made, operate, pod, template
from tests.support.workloads.owned_jobs import EVICTING, planned
from tests.support.workloads.staged import KINDS, add_cpus, end, placed, pods_in, staged
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.trials.branch import Branch
from vcsched.answers.trials.listing import listing
from vcsched.cache.stages.placeholders import NOT_HELD
from vcsched.kube import keys
from vcsched.kube.link import RemoveGate
from vcsched.simulator.devices import generated_claim


@pytest.mark.slow
@KINDS
def test_no_stage_starts_until_all_fit_and_plan_agrees(world, kind):
    obj, first, second = staged(kind)
    add_cpus(world, 2)
    world.session()
    assert not planned(world, yaml.safe_dump(obj))[0]["starts"]
    assert world.create(obj, *first) == 0
    assert "that its operator creates later" in world.reason()

    add_cpus(world, 1, "more")
    assert world.create() == len(pods_in(first))
    assert world.create(*second) == 3
    assert len(world.cache.cluster_state.tasks) == 3
    assert not any("future" in getattr(getattr(each, "about", each), "name", "") for each in world.writes)


@KINDS
def test_of_two_that_compete_one_runs_whole(world, kind):
    (a, a1, a2), (b, b1, _) = staged(kind), staged(kind, "b")
    add_cpus(world, 5)
    world.create(a, *a1)
    world.create(b, *b1)

    assert (world.create(*a2), placed(b1)) == (3, 0)


@KINDS
def test_later_pods_that_come_one_by_one_get_their_nodes_before_an_urgent_pod(world, kind):
    obj, first, second = staged(kind)
    world.priority_class("high", 100)
    add_cpus(world, 3)
    world.create(obj, *first)
    world.create(pod("urgent", template(priority=100, priorityClassName="high")))
    assert "held for default/a, which waits for its operator to create more pods" in world.reason()

    for each in second:
        world.create(each)

    assert placed(first + second) == 3


@pytest.mark.parametrize("restarts", [False, True])
def test_a_hold_ends_in_time_and_the_late_stage_still_starts_whole(world, restarts):
    obj, first, second = staged("LeaderWorkerSet")
    add_cpus(world, 3)
    world.create(obj, *first)
    told = podgroup(world.cache, world.scheduler, {"key": world.gang_of().key})
    assert told.why.sentence == "its operator has yet to create 2 pods; resources are held until 08:15 UTC"
    assert (told.gang.needs, told.gang.created, told.gang.placed) == (3, 1, 1)

    world.now += 14 * 60
    if restarts:
        world.restart()
    other = pod("other", template())
    assert world.create(other) == 1
    world.now += 61
    assert world.create() == 2
    assert "2 of them have not come in 900 s" in world.events(NOT_HELD)[0].message
    assert "have not come" in podgroup(world.cache, world.scheduler, {"key": told.pod_group}).why.sentence

    assert world.create(*second) == 2
    world.delete(other)
    assert world.create() == 3


@KINDS
def test_without_a_hold_each_stage_starts_on_its_own(kind):
    world = WorkloadWorld(EVICTING.replace("name: gang", "name: gang\n    arguments: {stage-hold: 0s}"))
    obj, first, second = staged(kind)
    add_cpus(world, 2)

    assert world.create(obj, *first) == len(pods_in(first))
    assert world.create(*second) == len(pods_in(first))
    add_cpus(world, 1, "more")
    assert world.create() == 3


@pytest.mark.parametrize("how", ["deleted", "failed", "succeeded", "bind refused"])
def test_nothing_stays_held_for_a_driver_that_does_not_run(world, how):
    obj, (driver,), _ = staged("SparkApplication")
    add_cpus(world, 3)
    if how == "bind refused":
        world.upsert([obj, driver])
        for _ in range(2):  # the second refusal starts a back-off
            world.session()
            world.reply(ok=False, status=500)
    else:
        world.create(obj, driver)
        driver["status"]["phase"] = "Failed" if how == "failed" else "Succeeded"
        world.delete(driver) if how == "deleted" else world.upsert([driver])
    world.upsert([pod("other", template(3))])
    world.session()

    assert "default/other" in world.binds()


@pytest.mark.slow
@pytest.mark.parametrize("action", ["preempt", "gangpreempt"])
@pytest.mark.parametrize("is_complete", [False, True])
@KINDS
def test_a_staged_gang_is_evicted_whole_and_does_not_come_back_in_part(kind, is_complete, action):
    world = WorkloadWorld(configuration(evicts=action))
    world.priority_class("high", 100)
    obj, first, second = staged(kind)
    add_cpus(world, 3)
    world.create(obj, *first)
    running = world.create(*second if is_complete else ())
    victims = list(world.made.values())
    world.create(urgent := pod("urgent", template(priority=100, priorityClassName="high")))
    world.cache.finish()
    world.session()
    assert len(world.evicted()) == running

    for each in victims:
        world.delete(each)
    assert world.create(*next(operate(obj))) == placed([urgent]) == 1


def test_a_lost_pod_of_a_later_stage_finds_its_node_free(world):
    obj, first, second = staged("LeaderWorkerSet")
    add_cpus(world, 3)
    world.create(obj, *first)
    world.create(*second)
    world.now += 3600
    world.delete(second[-1])
    world.create(pod("other", template()))
    world.create(again := everything(obj)[-1])

    assert placed([again]) == 1


def test_an_ended_application_does_not_wait_for_its_executors(world):
    obj, first, second = staged("SparkApplication")
    add_cpus(world, 3)
    world.create(obj, *first)
    world.create(*second)
    for each in second:
        world.delete(each)
    end(world, first)

    assert not world.cache.cluster_state.pending_jobs()


def test_spark_may_withdraw_pending_executors(world):
    obj, (driver,), _ = staged("SparkApplication")
    obj["spec"]["dynamicAllocation"] = {"enabled": True, "initialExecutors": 5, "minExecutors": 0}
    add_cpus(world, 3)
    assert world.create(obj, driver) == 1
    executors = [executor(obj, driver, number) for number in range(1, 6)]
    world.create(*executors)
    for each in executors[2:]:
        world.delete(each)

    assert world.create() == 3


def in_sequence(*stages):
    """A JobSet whose stages, each a number of pods and their CPUs, wait for the one before to complete."""
    obj = job_set("set", *((f"s{number}", 1, 1) for number in range(len(stages))))
    for number, (part, (pods, cpu)) in enumerate(zip(obj["spec"]["replicatedJobs"], stages, strict=True)):
        part["template"]["spec"] = indexed(pods, template(cpu))
        part["dependsOn"] = [{"name": f"s{number - 1}", "status": "Complete"}] if number else []
    return obj


@pytest.mark.slow
@pytest.mark.parametrize(
    "stages",
    [
        [(1, 8), (4, 8)],
        [(8, 4), (4, 8)],
        [(5, 3), (4, 8)],
        [(2, 3), (2, 6), (32, 1)],
        [(1, 1), (4, 8)],
        [(4, 7), (8, 3)],
        [(1, 4), (4, 8), (1, 8)],
        [(1, 2), (1, 6), (4, 8), (2, 1)],
    ],
    ids=str,
)
def test_stages_that_follow_each_other_count_by_the_largest(world, stages):
    obj = in_sequence(*stages)
    first, *others = operate(obj)
    world.nodes(3, cpu=8)
    assert world.create(obj, *first) == 0

    world.nodes(1, cpu=8, prefix="more")
    for stage in (first, *others):
        world.create(*stage)
        assert placed(stage) == len(pods_in(stage))
        end(world, stage)
    assert not world.cache.placeholders.held()


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(40))
def test_a_sequence_starts_on_empty_nodes_exactly_if_each_stage_fits(world, seed):
    rng = random.Random(seed)
    sizes = [rng.randint(1, 8) for _ in range(rng.randint(2, 4))]
    stages = [(rng.randint(1, 4 * (8 // cpu) + 1), cpu) for cpu in sizes]
    obj = in_sequence(*stages)
    obj["metadata"]["annotations"] = {keys.QUEUE_NAME: "team"}
    world.queue("team", capability={"cpu": max(pods * cpu for pods, cpu in stages)})
    world.nodes(4, cpu=8)
    fits = all(pods <= 4 * (8 // cpu) for pods, cpu in stages)

    for stage in list(operate(obj))[: None if fits else 1]:
        world.create(obj, *stage)
        assert placed(stage) == fits * len(pods_in(stage)), (stages, world.reason())
        end(world, stage)


@pytest.mark.limit
def test_a_sequence_says_that_a_stage_never_fits_rather_than_that_its_queue_is_too_small(world):
    obj = in_sequence((4, 8), (3, 8))
    obj["metadata"]["annotations"] = {keys.QUEUE_NAME: "team"}
    pod_spec(obj, 1)["nodeSelector"] = {"rack": "a"}
    world.queue("team", capability={"cpu": 32})
    for rack in "ab":
        world.nodes(2, cpu=8, prefix=rack, labels={"rack": rack})

    assert world.create(obj, *next(operate(obj))) == 0
    assert "even the empty nodes fit 2 of the 3 pods of its later stage s1" in world.reason()


def test_a_suspended_workload_holds_nothing(world):
    obj = in_sequence((1, 1), (1, 8))
    first, _ = operate(obj)
    add_cpus(world, 8)
    world.create(obj, *first)
    end(world, first)
    assert world.create(pod("other", template())) == 1

    obj["spec"]["suspend"] = True
    assert world.create(obj) == 2


@pytest.mark.parametrize(
    ("change", "warning"),
    [
        ({"template": template(9, schedulerName="other")}, ""),
        ({"template": template(9, schedulerName="")}, ""),
        ({"template": template(volumes=[{"name": "a", "ephemeral": {}}])}, ""),
        ({"template": template(volumes=[{"name": "a", "persistentVolumeClaim": {"claimName": "new"}}])}, ""),
        ({"template": template(schedulingGates=[{"name": "gate"}])}, ""),
        ({"template": template("many")}, "the template of role b cannot be read"),
        ({"template": template(containers=7)}, "the template of role b cannot be read"),
        (indexed(2**31 - 1), "more than 10,000"),
    ],
)
def test_a_first_stage_is_not_kept_waiting_for_what_cannot_be_foreseen(world, change, warning):
    obj, first, _ = staged("JobSet")
    obj["spec"]["replicatedJobs"][1]["template"]["spec"] |= change
    add_cpus(world, 3)

    assert world.create(obj, *first) == 1
    assert [warning in each.message for each in world.events(NOT_HELD)] == [True] * bool(warning)


def test_a_later_pod_is_expected_to_tolerate_the_taint_of_its_gpus(world):
    obj, first, _ = staged("JobSet")
    (container,) = obj["spec"]["replicatedJobs"][1]["template"]["spec"]["template"]["spec"]["containers"]
    container["resources"]["limits"] = {keys.NVIDIA_GPU: 1}
    add_cpus(world, 3)
    assert world.create(obj, *first) == 0

    node = world.node("gpus", cpu=2, resources={keys.NVIDIA_GPU: 2})
    node["spec"] = {"taints": [{"key": keys.NVIDIA_GPU, "effect": "NoSchedule"}]}
    assert world.create() == 1


@pytest.mark.slow
def test_an_expected_start_counts_on_the_later_pods_of_others(world):
    obj, first, _ = staged("LeaderWorkerSet")
    obj["metadata"]["annotations"] = {keys.RUNNING_ESTIMATE: "2h"}
    add_cpus(world, 3)
    world.create(obj, *first)
    world.create(pod("other", template()))

    waiting, running = Branch(partial(listing, world.cache, world.scheduler, {"start": True})).answer(60.0)["jobs"]

    assert waiting["startsInSeconds"] == pytest.approx(7200, abs=5)
    assert (running["placed"], running["pods"], running["why"]["stage"]) == (1, 3, "later stage")


@pytest.mark.parametrize(("minutes", "workers"), [(1, 2), (16, 0)])
def test_a_gated_pod_keeps_its_hold_until_the_time_is_up(world, minutes, workers):
    obj, first, second = staged("LeaderWorkerSet")
    add_cpus(world, 3)
    world.create(obj, *first)
    for each in second:
        each["spec"]["schedulingGates"] = [{"name": "example.com/gate"}]
    world.create(*second, pod("other", template()))
    world.now += 60 * minutes
    world.create()
    for each in second:
        del each["spec"]["schedulingGates"]
    world.create(*second)

    assert placed(second) == workers


def test_a_hold_moves_when_its_node_is_deleted(world):
    obj, first, second = staged("LeaderWorkerSet")
    nodes = {name: world.node(name, cpu=1) for name in "abcd"}
    world.create(obj, *first)
    world.delete(nodes[world.cache.placeholders.held()[0].node_name])
    world.create(pod("other", template()))
    world.create(*second)

    assert placed(second) == 2


@pytest.mark.slow
def test_a_stage_on_other_nodes_does_not_lower_the_hold_for_the_next(world):
    obj = in_sequence((1, 8), (1, 8))
    for pool, part in zip("ab", obj["spec"]["replicatedJobs"], strict=True):
        world.node(pool, cpu=8, labels={"pool": pool})
        part["template"]["spec"]["template"]["spec"]["nodeSelector"] = {"pool": pool}
    world.create(obj, *next(operate(obj)))

    assert world.create(pod("other", template())) == 1


def pod_spec(obj, stage):
    return obj["spec"]["replicatedJobs"][stage]["template"]["spec"]["template"]["spec"]


@pytest.mark.parametrize("is_tainted", [True, False])
def test_a_stage_that_could_run_anywhere_does_not_lower_the_hold_on_another_pool(world, is_tainted):
    obj = in_sequence((1, 8), (1, 8))
    world.node("a", cpu=8)
    world.node("b", cpu=8, labels={"pool": "b"}, taints=[{"key": "b", "effect": "NoSchedule"}] * is_tainted)
    on_b = {"nodeSelector": {"pool": "b"}, "tolerations": [{"operator": "Exists"}]}
    pod_spec(obj, 1).update(on_b)
    first, second = operate(obj)
    world.create(obj, *first)
    assert pods_in(first)[0]["spec"]["nodeName"] == "a"

    world.create(pod("other", template(**on_b)))
    world.create(*second)

    assert placed(second) == 1


@pytest.mark.limit
def test_stages_on_different_pools_count_against_their_queue_by_the_largest(world):
    obj = in_sequence((1, 8), (1, 8))
    obj["metadata"]["annotations"] = {keys.QUEUE_NAME: "team"}
    world.queue("team", capability={"cpu": 8})
    for stage, pool in enumerate("ab"):
        world.node(pool, cpu=8, labels={"pool": pool})
        pod_spec(obj, stage)["nodeSelector"] = {"pool": pool}

    for stage in operate(obj):
        world.create(obj, *stage)
        assert placed(stage) == 1
        end(world, stage)


def test_a_sequence_waits_for_a_node_that_is_large_enough_for_its_last_pod(world):
    obj = in_sequence((2, 8), (1, 12))
    world.nodes(3, cpu=8)
    assert world.create(obj, *next(operate(obj))) == 0

    assert world.create(pod("one", template(8)), pod("two", template(8))) == 2
    world.node("large", cpu=12)

    assert world.create() == 4


@pytest.mark.parametrize("earlier", ["", "one", "two"])
def test_device_claims_in_a_sequence_count_by_the_largest_stage(world, earlier):
    obj = in_sequence((1, 1), (2, 1))
    world.device_class()
    templates = {"one": world.claim_template("one"), "two": world.claim_template("two", count=2)}
    for stage, name in enumerate([earlier, "one"]):
        pod_spec(obj, stage)["resourceClaims"] = [{"name": "gpu", "resourceClaimTemplateName": name}] * bool(name)
    first = next(operate(obj))
    if earlier:
        (user,) = pods_in(first)
        claim = generated_claim(user, "gpu", templates[earlier])
        first.append(made("resource.k8s.io/v1", "ResourceClaim", claim["metadata"]["name"], claim["spec"]))
        first[-1]["metadata"] |= claim["metadata"]
        user["status"]["resourceClaimStatuses"] = [{"name": "gpu", "resourceClaimName": claim["metadata"]["name"]}]
    world.node("n", cpu=8)
    world.devices("n", 1)
    world.create(obj, *first)
    assert world.task(pods_in(first)[0]["metadata"]["name"]).node is None

    world.devices("n", 1, pool="more")
    world.create()

    assert world.task(pods_in(first)[0]["metadata"]["name"]).node is not None


def test_spark_starts_with_a_warning_if_the_memory_of_its_executors_cannot_be_read(world):
    obj, first, _ = staged("SparkApplication")
    obj["spec"]["executor"]["memory"] = "lots"
    add_cpus(world, 3)

    assert world.create(obj, *first) == 1
    assert "memory is 'lots'" in world.events(NOT_HELD)[0].message


@pytest.mark.slow
def test_plan_tries_the_replicas_that_a_leader_worker_set_gains(world):
    obj, first, second = staged("LeaderWorkerSet")
    add_cpus(world, 8)
    world.create(obj, *first, *second)
    obj["spec"]["replicas"] = 3

    assert [each["starts"] for each in planned(world, yaml.safe_dump(obj))] == [True, True, False]


@pytest.mark.limit
def test_all_stages_pass_the_gate_of_their_queue_as_one(monkeypatch):
    monkeypatch.setattr(WorkloadWorld, "gate_removals", 5)
    world = WorkloadWorld(configuration())
    world.queue("team", capability={"cpu": 3})
    add_cpus(world, 3)
    gated = template(schedulingGates=[{"name": keys.QUEUE_ALLOCATION_GATE}])
    gated["metadata"] = {"annotations": {keys.QUEUE_ALLOCATION_GATE: "true", keys.QUEUE_NAME: "team"}}
    obj = staged("LeaderWorkerSet")[0]
    obj["spec"] |= {"replicas": 2, "leaderWorkerTemplate": {"size": 3, "workerTemplate": gated}}
    leaders, workers = operate(obj)

    def pass_gates(*objects):
        world.create(*objects)
        passed = [world.made[each.name] for each in world.of_type(RemoveGate)]
        for each in passed:
            each["spec"]["schedulingGates"] = []
        return len(passed), world.create(*passed)

    assert pass_gates(obj, *leaders) == (1, 1)
    own = workers[:2] if placed(leaders[:1]) else workers[2:]
    assert pass_gates(*own, pod("other", template())) == (3, 3)
    assert placed(own) == 2


@pytest.mark.slow
@pytest.mark.parametrize("tiny_nodes", [0, 20])
def test_a_reservation_is_named_after_its_workload(tiny_nodes):
    world, obj = WorkloadWorld(configuration()), in_sequence((2, 4))
    world.nodes(2, cpu=4)
    world.nodes(tiny_nodes, cpu=1, prefix="tiny")
    world.running("busy", on="n-0", cpu=4)
    world.create(*everything(obj))
    world.create(pod("small", template(2)))

    assert "held for default/set," in world.reason()
