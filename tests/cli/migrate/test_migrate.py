"""What each system's objects become, and that the scheduler then keeps the old limits."""

import json

import pytest
import yaml

from tests.cli.migrate.migrating import HERE, invoke, migrated
from tests.support.actions.playing import LiveWorld
from tests.support.e2e.operator_kinds import install
from tests.support.harness import SessionWorld
from vcsched.cli.check_conf import check
from vcsched.controllers.admission.queues import Tree, field_flaws
from vcsched.controllers.settings import QueueRules
from vcsched.framework.registry import Registry
from vcsched.kube.link import Evict
from vcsched.simulator.cluster import ApiServer

KAI_QUEUE = "{apiVersion: scheduling.run.ai/v2, kind: Queue, metadata: {name: %s}, spec: %s}"


def add_queues(world, answer):
    world.queue("root")
    for name, spec in answer["specs"].items():
        world.queue(name)["spec"] |= spec


def test_kueue_s_cohorts_become_parents_and_its_limits_amounts():
    answer = migrated("-f", HERE / "kueue.yaml")

    pool = {"cpu": "12", "memory": "24Gi"}
    assert answer["specs"] == {
        "research": {"parent": "root", "deserved": pool, "guarantee": {"resource": {"cpu": "1"}}, "capability": pool},
        "alone": {"parent": "root", "deserved": {"cpu": "3"}, "capability": {"cpu": "3"}},
        "speech": {"parent": "research", "deserved": {"cpu": "4"}},
        "vision": {
            "parent": "research",
            "deserved": {"cpu": "6", "memory": "24Gi"},
            "guarantee": {"resource": {"cpu": "1"}},
            "capability": {"cpu": "7500m"},
        },
    }
    assert 'actions: "enqueue, allocate, reclaim, backfill"' in answer["configuration"]
    assert [(each["metadata"]["name"], each["value"]) for each in answer["priorityClasses"]] == [("urgent", 1000)]
    for expected in (
        "vision: the quotas of the flavors on-demand, spot are added up",
        "vision: StrictFIFO",
        "speech: fairSharing is not carried over",
        "speech: admits only some namespaces",
        "speech: reclaimWithinCohort is Never",
        "LocalQueue cameras/main: its jobs need the pod annotation scheduling.volcano.sh/queue-name: vision",
        "ResourceFlavor spot",
        "1 Job: remove the label",
    ):
        assert expected in answer["said"]
    assert "alone" not in answer["said"]


def test_vcsched_s_own_installation_is_not_taken_for_volcano():
    own = [
        {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": "default"}, "spec": {}},
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "vcsched-scheduler-configmap"},
         "data": {"volcano-scheduler.conf": "actions: allocate"}},
    ]  # fmt: skip

    assert invoke("-f", "-", given=yaml.safe_dump_all(own)).exit_code == 1


@pytest.mark.parametrize(
    ("system", "kind", "typed"),
    [("kueue", "ResourceFlavor", "ResourceFlavour"), ("kai", "Queue", "Queues"), ("volcano", "Queue", "queue")],
)
def test_an_unknown_kind_of_any_system_is_reported_with_the_nearest_one(system, kind, typed):
    given = (HERE / f"{system}.yaml").read_text().replace(f"kind: {kind}", f"kind: {typed}", 1)

    assert f"not translated; did you mean {kind}?" in migrated("-f", "-", given=given)["said"]


def test_a_misspelt_kind_is_not_dropped_silently():
    given = (HERE / "kueue.yaml").read_text().replace("kind: Cohort", "kind: cohort")

    assert "cohort research: is of a kind that is not translated" in migrated("-f", "-", given=given)["said"]


def test_kai_s_units_are_converted_and_oversubscribed_quotas_scaled():
    answer = migrated("-f", HERE / "kai.yaml")

    gpu = "nvidia.com/gpu"
    assert answer["specs"]["training"] == {
        "parent": "default-parent",
        "deserved": {"cpu": "2500m", "memory": "4G", gpu: "6"},
        "capability": {"cpu": "4"},
        "priority": 200,
    }
    assert answer["specs"]["notebooks"] == {
        "parent": "default-parent", "deserved": {gpu: "2"}, "capability": {gpu: "8"}, "priority": 100,
    }  # fmt: skip
    for expected in ("training: deserves nvidia.com/gpu 6, not 12", "training: overQuotaWeight", "1 Pod: gpu-fraction"):
        assert expected in answer["said"]


def test_yunikorn_s_paths_become_unique_names_and_parents_cover_their_children():
    answer = migrated("-f", HERE / "yunikorn.yaml")

    assert answer["specs"] == {
        "data-eng": {
            "parent": "root",
            "deserved": {"cpu": "9500m", "memory": "1G"},
            "capability": {"cpu": "20", "memory": "64Gi"},
        },
        "web": {"parent": "root"},
        "data-eng-dev": {"parent": "data-eng", "deserved": {"cpu": "1500m", "memory": "1G"}},
        "prod": {"parent": "data-eng", "deserved": {"cpu": "8"}, "reclaimable": False},
        "web-dev": {"parent": "web"},
    }
    for expected in ("placementrules", "root.Data_Eng.dev: maxapplications", "application.sort.policy", "spreads pods"):
        assert expected in answer["said"]
    bare = yaml.safe_load((HERE / "yunikorn.yaml").read_text())["data"]["queues.yaml"]
    assert migrated("-f", "-", given=bare)["specs"] == answer["specs"]


def test_volcano_s_objects_are_kept_and_checked():
    answer = migrated("-f", HERE / "volcano.yaml")

    (queue,) = answer["queues"]
    assert (queue["metadata"], queue["spec"]) == ({"name": "research", "labels": {"team": "a"}}, {"weight": 2})
    assert "status" not in queue
    for expected in ("line 5", "did you mean proportion", "--node-worker-threads", "without a lease", "300Mi"):
        assert expected in answer["said"]


@pytest.mark.parametrize(
    ("system", "queue", "ask", "bound"),
    [
        ("kueue", "vision", {"cpu": 1}, 7),
        ("kueue", "speech", {"cpu": 1}, 11),
        ("kueue", "alone", {"cpu": 1}, 3),
        ("kai", "notebooks", {"requests": {"nvidia.com/gpu": 1}}, 8),
        ("yunikorn", "prod", {"cpu": 1}, 20),
    ],
)
def test_the_scheduler_keeps_the_old_limits(system, queue, ask, bound):
    answer = migrated("-f", HERE / f"{system}.yaml")
    assert check(answer["configuration"], Registry()).is_good
    world = SessionWorld(answer["configuration"])
    world.node("large", cpu=100, memory="1Ti", resources={"nvidia.com/gpu": 100})
    add_queues(world, answer)
    world.gang("greedy", pods=30, min_member=1, queue=queue, min_resources=None, **ask)

    world.session(2)

    assert world.bound("greedy") == bound


@pytest.mark.parametrize("limit", [{"limit": 0}, {}], ids=["0", "unset"])
@pytest.mark.parametrize(("key", "name"), [("cpu", "cpu"), ("memory", "memory"), ("gpu", "nvidia.com/gpu")])
@pytest.mark.parametrize("quota", [0, 4000, -1])
def test_a_queue_of_kai_with_a_limit_of_0_gets_none_of_that_resource(key, name, quota, limit):
    resources = {each: {"limit": -1} for each in ("cpu", "memory", "gpu")} | {key: {"quota": quota, **limit}}
    answer = migrated("-f", "-", given=KAI_QUEUE % ("team", json.dumps({"resources": resources})))
    world = SessionWorld(answer["configuration"])
    world.node("large", cpu=100, memory="1Ti", resources={"nvidia.com/gpu": 100})
    add_queues(world, answer)
    world.gang("capped", queue="team", requests={name: "1Mi" if key == "memory" else 1})
    world.gang("other", queue="team", requests={"memory": "1Mi"} if key == "cpu" else {"cpu": 1})

    world.session(2)

    assert (world.bound("capped"), world.bound("other")) == (0, 1)


def test_the_workloads_of_a_kueue_cluster_are_counted_once_whatever_their_kind(tmp_path):
    def workload(name, *owners):
        references = [dict(zip(("apiVersion", "kind", "name"), each.split(), strict=True), uid=each) for each in owners]
        metadata = {"name": name, "namespace": "default", "ownerReferences": references}
        return {"apiVersion": "kueue.x-k8s.io/v1beta2", "kind": "Workload", "metadata": metadata}

    labelled = {"name": "plain", "namespace": "default", "labels": {"kueue.x-k8s.io/queue-name": "team"}}
    serving = "leaderworkerset.x-k8s.io/v1 LeaderWorkerSet serve"
    workloads = [
        workload("a", "batch/v1 Job plain"),
        workload("b", "ray.io/v1 RayJob tune"),
        workload("c", serving, "v1 Pod serve-0"),
        workload("d", serving, "v1 Pod serve-1"),
        workload("e", "v1 Pod driver", "v1 Pod worker"),
    ]
    with ApiServer() as server:
        install(server, workloads)
        server.load([{"apiVersion": "batch/v1", "kind": "Job", "metadata": labelled, "spec": {"suspend": True}}])
        server.load(workloads)

        answer = migrated("--kubeconfig", server.write_kubeconfig(tmp_path / "kubeconfig"), "--from", "kueue")

    assert "1 Job, 1 LeaderWorkerSet, 2 Pods, 1 RayJob: remove the label" in answer["said"]


def test_a_queue_reclaims_its_quota_from_a_whole_gang_that_borrowed_it():
    answer = migrated("-f", HERE / "kueue.yaml")
    world = LiveWorld(answer["configuration"])
    world.node("large", cpu=100)
    add_queues(world, answer)
    world.running("borrower", on="large", pods=11, min_member=11, cpu=1, queue="speech")
    world.gang("owner", pods=6, cpu=1, queue="vision")

    world.play_until_quiet()

    assert len(world.of_type(Evict)) == 11


@pytest.mark.parametrize("system", ["kueue", "kai", "yunikorn"])
def test_admission_accepts_the_queues_in_their_order(system):
    known = {}
    tree = Tree(known, lambda name: [queue for queue in known.values() if queue["spec"]["parent"] == name])

    for queue in migrated("-f", HERE / f"{system}.yaml")["queues"]:
        assert field_flaws(queue) + tree.refusals(None, queue, QueueRules()) == []
        known[queue["metadata"]["name"]] = queue


def test_a_swap_from_volcano_derives_no_gangs(tmp_path):
    migrated("-f", HERE / "volcano.yaml", "--out", tmp_path)

    assert yaml.safe_load((tmp_path / "values.yaml").read_text())["custom"]["scheduler_gangs_from"] == []
    assert yaml.safe_load((tmp_path / "values.yaml").read_text())["custom"]["plain_metrics_enable"] is True


def test_files_are_written_and_not_overwritten(tmp_path):
    answer = migrated("-f", HERE / "kueue.yaml", "--out", tmp_path)

    assert list(yaml.safe_load_all((tmp_path / "queues.yaml").read_text())) == answer["queues"]
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    assert "scheduler_gangs_from" not in values["custom"]
    assert values["custom"]["scheduler_config_override"] == (tmp_path / "scheduler.conf").read_text()
    again = invoke("-f", HERE / "kai.yaml", "--out", tmp_path)
    assert (again.exit_code, "--force" in again.output) == (2, True)
    assert list(yaml.safe_load_all((tmp_path / "queues.yaml").read_text())) == answer["queues"]
    assert "wrote" in invoke("-f", HERE / "kai.yaml", "--out", tmp_path, "--force").output


def test_a_list_in_utf_16_reads_like_the_documents():
    items = list(yaml.safe_load_all((HERE / "kueue.yaml").read_text()))

    given = json.dumps({"kind": "List", "items": items}).encode("utf-16")

    assert migrated("-f", "-", given=given) == migrated("-f", HERE / "kueue.yaml")


@pytest.mark.parametrize(
    ("given", "code", "complaint"),
    [
        ("", 1, "found no queues or configuration"),
        ("{apiVersion: v1, metadata: {name: a}}", 2, "'a' needs both apiVersion and kind"),
        ("a: [", 2, "not YAML"),
        (b"\xff\x00\xfe", 2, "not UTF-8 text"),
        ("a: &a [*a]", 2, "aliases"),
        ("a0: &a0 [x]\n" + "".join(f"a{n + 1}: &a{n + 1} [*a{n}, *a{n}]\n" for n in range(40)), 2, "aliases"),
        ("[" * 120 + "]" * 120, 2, "nested"),
        (KAI_QUEUE % ("a", "{parentQueue: a}"), 2, "Queue a: its parents form a cycle"),
        (KAI_QUEUE % ("a", "{resources: {cpu: {quota: lots}}}"), 2, "Queue a: spec: Expected `float`"),
        (KAI_QUEUE % ("a", "{resources: {cpu: {quota: -2}}}"), 2, "resources.cpu.quota is -2"),
        (KAI_QUEUE % ("a", "[1]"), 2, "Queue a: spec"),
        (KAI_QUEUE % ("null", "{}"), 2, "no metadata.name"),
        ("partitions: [{name: p, queues: [{name: q, resources: {max: {memory: 4GB}}}]}]", 2, "root.q: max memory"),
        (KAI_QUEUE % ("a", "{}") + "\n---\nactions: allocate", 2, "found volcano and kai; choose one with --from"),
    ],
    ids=lambda value: str(value)[:30],
)
def test_bad_input_is_one_line(given, code, complaint):
    done = invoke("-f", "-", given=given)

    assert done.exit_code == code
    assert complaint in done.output
    assert len(done.output.splitlines()) == 1


@pytest.mark.parametrize("system", ["volcano", "yunikorn"])
def test_a_cluster_is_only_read_and_gives_what_its_manifests_give(system, tmp_path):
    with ApiServer() as server:
        server.load(list(yaml.safe_load_all((HERE / f"{system}.yaml").read_text())))
        kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")

        answer = migrated("--kubeconfig", kubeconfig, "--from", system)
        server.fault(resource="pods", code=403, count=None)
        restricted = migrated("--kubeconfig", kubeconfig, "--from", system)

        assert {request.split()[0] for request in server.requests()} <= {"get", "list"}
    expected = migrated("-f", HERE / f"{system}.yaml")
    assert (answer["said"], answer["configuration"]) == (expected["said"], expected["configuration"])
    assert answer["specs"].keys() - {"default"} == expected["specs"].keys()
    assert "/api/v1/pods: could not be read" in restricted["said"]


@pytest.mark.parametrize(
    ("command", "args", "said"),
    [
        (["/bin/sh"], ["-c", "exec vc-scheduler --kube-api-qps=500"], "not checked"),
        (["/vc-scheduler", "--leader-elect=false"], ["-v=3"], "without a lease"),
    ],
)
def test_the_flags_in_a_containers_command_are_checked_or_said_to_be_unread(command, args, said):
    meta = {"name": "volcano-scheduler", "labels": {"app": "volcano-scheduler"}}
    spec = {"template": {"spec": {"containers": [{"command": command, "args": args}]}}}
    objects = [
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": spec},
        {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": "a"}, "spec": {}},
    ]

    differences = migrated("-f", "-", given=yaml.safe_dump_all(objects))["differences"]

    assert [said in each["text"] for each in differences if "volcano-scheduler" in each["about"]] == [True]
