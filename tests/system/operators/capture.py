"""Record what the operators create for `cases.py`, stage by stage, in `tests/support/workloads/captured`.

    make operators-test CAPTURE=1      # ARGS="ray-with-redis ..." for some cases

No scheduler runs. Where an operator waits for pods to run, this module binds them, so a recording does not depend on
vcsched's decisions. A stage has the pods that are new, unbound, and the owners that are new or have changed.
"""

import sys
import tempfile
import time
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from tests.support.e2e.api import Obj
from tests.system.operators import cases
from tests.system.operators.build import SOURCES
from tests.system.operators.environment import environment
from tests.system.operators.user import User

FOLDER = Path(__file__).parents[2] / "support" / "workloads" / "captured"
HEADER = "# Made by the operators of tests/system/operators/go.mod; recorded with `make operators-test CAPTURE=1`.\n"
QUIET_S = 1.5  # the Job controller reports on its pods once a second
CHILD_KINDS = (
    ("scheduling.volcano.sh/v1beta1", "PodGroup"),
    ("ray.io/v1", "RayCluster"),
    ("apps/v1", "StatefulSet"),
    ("batch/v1", "Job"),
)
TRIMMED = {
    "managedFields", "resourceVersion", "creationTimestamp", "generateName", "finalizers", "blockOwnerDeletion",
    "lastTransitionTime", "lastUpdateTime", "lastProbeTime", "message", "command", "args", "env", "ports", "volumes",
    "volumeMounts", "livenessProbe", "readinessProbe", "imagePullPolicy", "terminationMessagePath", "dnsPolicy",
    "terminationMessagePolicy", "dnsConfig", "securityContext", "enableServiceLinks", "tolerations",
}  # fmt: skip
"""Fields that do not affect the scheduling of these cases."""


class Stage(NamedTuple):
    """After `cause`, the operator creates so many `pods`."""

    name: str
    pods: int
    cause: Callable[[User], object]


def applied(pods: int, *workloads: Obj, volcano_mode: str = "") -> Stage:
    def apply(user: User) -> None:
        if volcano_mode:
            user.use_volcano_mode(volcano_mode)
        user.apply(*workloads)

    return Stage("applied", pods, apply)


def started(pods: int, name: str = "started") -> Stage:
    def bind(user: User) -> None:
        waiting = [pod for pod in user.pods() if "nodeName" not in pod["spec"]]
        for index, pod in enumerate(waiting):  # the first exclusive leader gets the rack r1, and the second r0
            binding = {"metadata": {"name": pod["metadata"]["name"]}, "target": {"name": ("n2", "n0")[index % 2]}}
            user.request("POST", pod, binding, "/binding")

    return Stage(name, pods, bind)


def finished(pods: int, prefix: str) -> Stage:
    return Stage("finished", pods, lambda user: user.finish(prefix))


def replaced(pods: int, prefix: str) -> Stage:
    return Stage("replaced", pods, lambda user: [user.delete_pod(pod) for pod in user.pods(prefix)])


RECORDINGS = {
    "kueue-stateful-set": [applied(1, cases.KUEUE_STATEFUL_SET), started(1)],
    "jobset-in-one-rack": [applied(1, cases.JOBSET_IN_ONE_RACK), started(3)],
    "jobset-larger-than-racks": [applied(2, cases.JOBSET_LARGER_THAN_RACKS)],
    "jobset-in-both-racks": [applied(2, cases.JOBSET_IN_BOTH_RACKS), started(2)],
    "jobsets-in-order": [applied(2, *map(cases.in_order_job_set, "ab")), started(6)],
    "jobset-in-sequence": [applied(1, cases.JOBSET_IN_SEQUENCE), started(0), finished(4, "a-init")],
    "jobset-with-short-job": [
        applied(3, cases.JOBSET_WITH_SHORT_JOB),
        started(0),
        finished(0, "a-driver"),
        replaced(1, "a-worker-0-0"),
    ],
    "lws-in-one-rack": [applied(1, cases.LWS_IN_ONE_RACK), started(3)],
    "lws-in-subgroups": [applied(1, cases.in_subgroups(4)), started(3)],
    "lws-of-three-replicas": [applied(3, cases.LWS_OF_THREE_REPLICAS), started(6)],
    "lws-in-volcano-mode": [applied(3, cases.LWS_OF_THREE_REPLICAS, volcano_mode="lws"), started(6)],
    "mpi-in-volcano-mode": [applied(3, cases.MPI_ON_ALL_NODES, volcano_mode="mpi-operator"), started(1)],
    "mpi-with-too-many-workers": [applied(4, cases.MPI_WITH_TOO_MANY_WORKERS)],
    "mpi-with-minimum": [applied(3, cases.MPI_WITH_MINIMUM)],
    "mpi-on-all-nodes": [applied(3, cases.MPI_ON_ALL_NODES), started(1), started(0, "launched"), replaced(3, "a")],
    "elastic-pytorch": [applied(6, cases.ELASTIC_PYTORCH), started(0), replaced(1, "a-worker-0")],
    "paddle-of-team": [applied(5, cases.PADDLE_OF_TEAM)],
    "ray-with-redis": [
        applied(3, cases.RAY_WITH_REDIS),
        Stage("deleted", 1, lambda user: user.delete(cases.RAY_WITH_REDIS)),
        finished(0, "a-redis-cleanup"),
    ],
    "ray-autoscaling": [applied(4, cases.RAY_AUTOSCALING, volcano_mode="kuberay")],
    "ray-multi-host": [applied(5, cases.RAY_MULTI_HOST)],
    "ray-job-of-team": [applied(3, cases.RAY_JOB_OF_TEAM), started(1)],
}


class Recorder:
    """Records the stages of one case."""

    def __init__(self, user: User) -> None:
        self._user = user
        self._recorded: dict[str, Obj] = {}  # by uid

    def record(self, stage: Stage) -> list[Obj]:
        """Cause a stage, and return its objects once the operators have stopped changing them."""
        stage.cause(self._user)
        self._user.wait(lambda: len(self._new_pods()) == stage.pods)
        before = None
        while (objects := self._changed_owners() + self._new_pods()) != before:
            before = objects
            time.sleep(QUIET_S)
        self._recorded |= {obj["metadata"]["uid"]: obj for obj in objects}
        return objects

    def _new_pods(self) -> list[Obj]:
        new = [pod for pod in self._user.pods() if pod["metadata"]["uid"] not in self._recorded]
        return [_trimmed(pod) | {"status": {"phase": "Pending"}} for pod in new if "schedulingGates" not in pod["spec"]]

    def _changed_owners(self) -> list[Obj]:
        workload = self._user.applied[-1]
        kinds = dict.fromkeys([(workload["apiVersion"], workload["kind"]), *CHILD_KINDS])
        owners = [_trimmed(obj) for kind in kinds for obj in self._user.list(*kind)]
        return [obj for obj in owners if obj != self._recorded.get(obj["metadata"]["uid"])]


def _trimmed(value: Any) -> Any:
    if isinstance(value, list):
        return [_trimmed(each) for each in value]
    if isinstance(value, dict):
        return {key: "default" if key == "namespace" else _trimmed(value[key]) for key in value if key not in TRIMMED}
    return value


def _shared(value: Any, seen: dict[str, Any]) -> Any:
    """Return a copy in which equal parts of some size are one object, so that YAML writes each once."""
    if isinstance(value, list):
        value = [_shared(each, seen) for each in value]
    elif isinstance(value, dict):
        value = {key: _shared(each, seen) for key, each in value.items()}
    return seen.setdefault(text, value) if len(text := repr(value)) > 100 else value


def _main(names: list[str]) -> None:
    if unknown := set(names) - set(RECORDINGS):
        raise SystemExit(f"there is no case {min(unknown)}; choose from {', '.join(RECORDINGS)}")
    FOLDER.mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory() as folder, environment(Path(folder), {name: {} for name in SOURCES}) as running:
        for name in names or RECORDINGS:
            print(f"recording {name}", flush=True)
            with closing(User(running, name)) as user:
                recorder = Recorder(user)
                stages = {stage.name: recorder.record(stage) for stage in RECORDINGS[name]}
            text = yaml.safe_dump(_shared(stages, {}), default_flow_style=None, sort_keys=False, width=120)
            (FOLDER / f"{name}.yaml").write_text(HEADER + text)


if __name__ == "__main__":
    _main(sys.argv[1:])
