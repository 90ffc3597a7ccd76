"""The pods of a vcjob, and what each plugin adds to them (spec 08 §5.2, 09 §7)."""

import base64
import json

import pytest
from cryptography.hazmat.primitives import serialization

from tests.support.controller_objects import PARTS, job, pod_spec, task
from vcsched.controllers.job import manifests, validation
from vcsched.controllers.job.plugins import plugins_of
from vcsched.controllers.job.spec import read_job


def read(*tasks, **spec):
    meta = {"name": "j", "namespace": "n", "uid": "u", "annotations": {"volcano.sh/preemptable": "true", "x": "y"}}
    return read_job(job(*tasks, **spec) | {"metadata": meta}, "volcano")


def build(one, name, index=0):
    return manifests.pod(one, one.tasks[name], index, "j-u", {"version": 2, "retryCount": 1}, plugins_of(one))


def env(pod):
    return {one["name"]: one.get("value") for one in pod["spec"]["containers"][0].get("env", ())}


def test_a_pod_has_the_labels_and_annotations_of_volcano():
    pod = build(
        read(task(replicas=4, partitionPolicy=PARTS, topologyPolicy="restricted"), priorityClassName="p"), "w", 3
    )
    labels, annotations = (
        {name.removeprefix("volcano.sh/"): value for name, value in pod["metadata"][side].items()}
        for side in ("labels", "annotations")
    )

    both = {"task-spec": "w", "task-index": "3", "job-name": "j", "queue-name": "default"}
    assert labels == both | {"job-namespace": "n", "partition-id": "1"}
    assert annotations == both | {
        "scheduling.k8s.io/group-name": "j-u",
        "job-version": "2",
        "job-retry-count": "1",
        "template-uid": "j-w",
        "numa-topology-policy": "restricted",
        "preemptable": "true",
    }
    assert (pod["metadata"]["name"], pod["spec"]["schedulerName"], pod["spec"]["priorityClassName"]) == (
        "j-w-3",
        "volcano",
        "p",
    )


def test_a_pod_keeps_the_fields_of_its_template_that_the_controller_does_not_know():
    spec = pod_spec(volumes=[{"name": "v", "secret": {"defaultUser": 7}}], evictionResponders=[{"name": "a.io/b"}])
    spec["containers"][0]["volumeMounts"] = [{"name": "v", "mountPath": "/v", "bindMountOptions": ["noexec"]}]

    built = build(read(task(pod=spec), plugins={"svc": []}), "w")["spec"]

    assert (built["volumes"][:1], built["evictionResponders"]) == (spec["volumes"], spec["evictionResponders"])
    assert built["containers"][0]["volumeMounts"][:1] == spec["containers"][0]["volumeMounts"]


def test_pytorch_ranks_follow_the_master_and_hcclrank_sees_them():
    one = read(
        task("master"), task("w", 2), plugins={"hcclrank": [], "pytorch": ["--worker", "w", "-port=5"], "env": []}
    )
    pod = build(one, "w", 1)

    expected = {"MASTER_ADDR": "j-master-0.j", "MASTER_PORT": "5", "WORLD_SIZE": "3", "RANK": "2", "VC_TASK_INDEX": "1"}
    assert env(pod).items() >= expected.items()
    assert (pod["spec"]["hostname"], pod["spec"]["subdomain"]) == ("j-w-1", "j")
    assert pod["metadata"]["annotations"]["hccl/rankIndex"] == "2"
    assert env(build(one, "master"))["RANK"] == "0"
    assert "RANK" not in env(build(read(plugins={"pytorch": []}), "w"))


def test_tensorflow_describes_the_cluster_unless_there_is_one_pod():
    pod = build(read(task("ps"), task("w", 2), plugins={"tensorflow": ["--worker=w"]}), "w", 1)

    assert json.loads(env(pod)["TF_CONFIG"]) == {
        "cluster": {"ps": ["j-ps-0.j:2222"], "worker": ["j-w-0.j:2222", "j-w-1.j:2222"]},
        "task": {"type": "worker", "index": 1},
    }
    assert "TF_CONFIG" not in env(build(read(plugins={"tensorflow": []}), "w"))


@pytest.mark.slow
def test_mpi_gives_the_master_the_workers_and_a_key_that_they_accept():
    one = read(task("master"), task("worker", 2), plugins={"mpi": [], "ssh": ["--ssh-port=2200"]})
    [secret] = next(plugin for plugin in plugins_of(one) if plugin.name == "ssh").companions()
    files = {name: base64.b64decode(text) for name, text in (secret.data | secret.generate()).items()}

    assert env(build(one, "master"))["MPI_HOST"] == "j-worker-0.j,j-worker-1.j"
    private = serialization.load_pem_private_key(files["id_rsa"], None)
    assert private.public_key() == serialization.load_ssh_public_key(files["authorized_keys"])
    assert b"HostName j-worker-1.j\n  Port 2200" in files["config"]


def test_ray_workers_join_the_head():
    one = read(*(task(name, 1, pod_spec(container=name)) for name in ("head", "worker")), plugins={"ray": []})
    head, worker = (build(one, name)["spec"]["containers"][0] for name in ("head", "worker"))

    assert worker["command"][-1] == "ray start --block --address=j-head-0.j:6379"
    assert [port["containerPort"] for port in head["ports"]] == [6379, 8265, 10001]


SEVERAL_WORKERS = pytest.mark.parametrize(
    "flags", [["--worker=b,a"], ["--workers", " b, gone,,a,b"], ["--workers=b,a", "--worker=other"]]
)
IN_ORDER = [("master", 0), ("b", 0), ("a", 0), ("a", 1)]


def with_workers(plugin, flags):
    tasks = task("master"), task("a", 2), task("other"), task("b")
    return read(*tasks, plugins={plugin: flags})


@SEVERAL_WORKERS
def test_pytorch_ranks_the_pods_of_several_worker_tasks_without_a_gap(flags):
    one = with_workers("pytorch", [*flags, "--wait-master-enabled"])
    pods = [build(one, *place) for place in IN_ORDER]

    assert [(env(pod)["RANK"], env(pod)["WORLD_SIZE"]) for pod in pods] == [(rank, "4") for rank in "0123"]
    assert ["initContainers" in pod["spec"] for pod in pods] == [False, True, True, True]
    assert "RANK" not in env(build(one, "other"))


@SEVERAL_WORKERS
def test_hcclrank_ranks_the_pods_of_several_worker_tasks_without_a_gap(flags):
    one = with_workers("hcclrank", flags)
    pods = [build(one, *place) for place in [*IN_ORDER, ("other", 0)]]

    assert [pod["metadata"]["annotations"].get("hccl/rankIndex") for pod in pods] == [*"0123", None]


@SEVERAL_WORKERS
def test_each_tensorflow_worker_finds_its_own_host_at_its_index(flags):
    one = with_workers("tensorflow", [*flags, "--chief=master"])
    configs = [json.loads(env(build(one, *place))["TF_CONFIG"]) for place in IN_ORDER]

    own = [each["cluster"][each["task"]["type"]][each["task"]["index"]] for each in configs]
    assert own == [f"j-{name}-{index}.j:2222" for name, index in IN_ORDER]
    assert configs[0]["cluster"] == {"chief": own[:1], "worker": own[1:]}


@SEVERAL_WORKERS
def test_mpi_lists_the_hosts_of_several_worker_tasks(flags):
    assert env(build(with_workers("mpi", flags), "master"))["MPI_HOST"] == "j-b-0.j,j-a-0.j,j-a-1.j"


@SEVERAL_WORKERS
def test_several_worker_tasks_join_the_ray_head(flags):
    one = with_workers("ray", [*flags, "--head=master", "--workerContainer=main"])
    commands = {name: str(build(one, name)["spec"]["containers"][0].get("command")) for name in one.tasks}

    assert [name for name, command in commands.items() if "--address=j-master-0.j" in command] == ["a", "b"]


def test_a_master_that_is_listed_as_a_worker_has_one_rank():
    one = with_workers("pytorch", ["--workers=b,master,a"])

    assert [env(build(one, *place))["RANK"] for place in IN_ORDER] == [*"0123"]
    assert env(build(one, "master"))["WORLD_SIZE"] == "4"


@pytest.mark.parametrize(
    ("flags", "word"), [([], ""), (["--workers=a,gone"], "gone"), (["--world-size-calculation=cards"], "pods")]
)
def test_a_missing_worker_task_or_an_unknown_way_to_count_is_a_warning(flags, word):
    one = with_workers("pytorch", flags)

    assert validation.flaws(one) == []
    assert [word in text for text in validation.warnings(one)] == [True] * bool(word)


@pytest.mark.parametrize(
    ("flags", "size"),
    [
        (["--workers=a,b"], "4"),
        (["--workers=a,b", "--world-size-calculation=gpus"], "18"),
        (["--workers=a,b", "--world-size-calculation=gpus", "--accelerator-resources=x.io/npu,amd.com/gpu"], "19"),
        (["--world-size-calculation=gpus"], "1"),
    ],
)
def test_the_world_size_counts_pods_or_their_accelerators(flags, size):
    def having(side, amounts):
        return {"containers": [{"name": "main", "image": "busybox", "resources": {side: amounts}}]}

    large, small = having("limits", {"nvidia.com/gpu": 8}), having("requests", {"amd.com/gpu": "2", "x.io/npu": 1})
    one = read(
        task("master"), task("a", 2, large), task("b", 1, small), task("other", 1, large), plugins={"pytorch": flags}
    )

    assert env(build(one, "master"))["WORLD_SIZE"] == size


def test_svc_counts_a_task_with_a_hostname_as_one_host():
    one = read(task("a-b", 2, pod_spec(hostname="h")), plugins={"svc": ["--disable-network-policy"]})
    _, hosts = plugins_of(one)[0].companions()

    assert hosts.data == {"a_b.host": "h.j", "VC_A_B_HOSTS": "h.j", "VC_A_B_NUM": "1"}


def test_a_wrong_flag_is_a_warning_that_does_not_show_its_value():
    one = read(task("master"), plugins={"pytorch": ["--key=secret", "--port=x"]})

    assert (validation.flaws(one), len(validation.warnings(one))) == ([], 2)
    assert "secret" not in str(validation.warnings(one))
    assert env(build(one, "master"))["MASTER_PORT"] == "23456"


@pytest.mark.parametrize("port", ["-1", "0", "65536", "22\n  User other"])
def test_only_a_port_is_written_into_the_ssh_configuration_as_one(port):
    one = read(plugins={"ssh": [f"--ssh-port={port}"]})
    [secret] = plugins_of(one)[0].companions()

    assert base64.b64decode(secret.data["config"]).endswith(b"  Port 22\n")
    assert "invalid value" in validation.warnings(one)[0]
