"""MultiKueue on top of vcsched: a manager and two workers, set up with the files of docs/tasks/several-clusters.md."""

from collections.abc import Iterator
from contextlib import ExitStack, closing
from functools import partial

import pytest
import yaml

from tests.docs.blocks import blocks_of
from tests.docs.generated import ROOT
from tests.support.controlplane.kubectl import kubectl
from tests.support.e2e.api import Obj
from tests.system.operators import manifests as m
from tests.system.operators.environment import environment
from tests.system.operators.launch import KUEUE_NAMESPACE
from tests.system.operators.user import User

pytestmark = pytest.mark.operators

FILES = {block.text.split()[1]: block.text for block in blocks_of(ROOT / "docs/tasks/several-clusters.md")}
WORKERS = ("east", "west")
BUILDERS = {"jobset": m.job_set, "pytorchjob": partial(m.kubeflow_job, leader="Master")}
EACH_KIND = pytest.mark.parametrize("kind", BUILDERS)

Fleet = dict[str, User]


def run(user: User, *arguments: str) -> str:
    return kubectl(user.environment.plane.admin, *arguments).stdout


def apply_file(user: User, name: str) -> None:
    file = user.environment.plane.folder / name
    file.write_text(FILES[name])
    run(user, "apply", "-f", str(file))


@pytest.fixture(scope="module")
def clusters(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Fleet]:
    of_workers = yaml.safe_load(FILES["kueue-configuration.yaml"])
    of_workers["waitForPodsReady"]["timeout"] = "15s"
    users: Fleet = {}
    with ExitStack() as stack:
        for name in ("manager", *WORKERS):
            settings = {"jobset": {}, "training-operator": {}, "kueue": of_workers if name in WORKERS else {}}
            running = stack.enter_context(
                environment(tmp_path_factory.mktemp(name), settings, has_nodes=name in WORKERS)
            )
            users[name] = User(running, "research")
            apply_file(users[name], "queues.yaml")
        for name in WORKERS:
            users[name].environment.start_scheduler()
            login = f"--from-literal=kubeconfig={run(users[name], 'config', 'view', '--flatten')}"
            run(users["manager"], "create", "secret", "generic", name, "-n", KUEUE_NAMESPACE, login)
        apply_file(users["manager"], "manager.yaml")
        for kind in ("multikueuecluster", "admissioncheck", "clusterqueue"):
            run(users["manager"], "wait", "--for=condition=Active", kind, "--all", "--timeout=60s")
        yield users
        assert not any("Traceback" in users[name].environment.scheduler.log for name in WORKERS)


@pytest.fixture
def fleet(clusters: Fleet) -> Iterator[Fleet]:
    """The three clusters without jobs. The manager is emptied first, and has to remove its copies."""
    admit_in(clusters, *WORKERS)
    with closing(clusters["east"]), closing(clusters["west"]), closing(clusters["manager"]):
        yield clusters
    for user in clusters.values():
        user.wait(lambda user=user: not user.list(m.KUEUE, "Workload"))


def admit_in(fleet: Fleet, *names: str) -> None:
    for name in WORKERS:
        policy = {"spec": {"stopPolicy": "None" if name in names else "Hold"}}
        fleet[name].request("PATCH", m.manifest(m.KUEUE, "ClusterQueue", "fleet"), policy)
        run(fleet[name], "wait", f"--for=condition=Active={name in names}", "clusterqueue/fleet")


def submit(fleet: Fleet, kind: str) -> Obj:
    """Create the job `a` in the manager. Its two pods need a whole rack."""
    job = m.with_metadata(BUILDERS[kind]("a", 2, m.template()), **yaml.safe_load(FILES["job-metadata.yaml"]))
    fleet["manager"].apply(job)
    return job


def wait_for_start(fleet: Fleet) -> User:
    """Return the worker that the manager names for the job, once both pods run there."""

    def named() -> str | None:
        workloads = fleet["manager"].list(m.KUEUE, "Workload")
        return next((each.get("status", {}).get("clusterName") for each in workloads), None)

    fleet["manager"].wait(lambda: (name := named()) and fleet[name].running("a") == 2)
    return fleet[named()]


def has_succeeded(job: Obj) -> bool:
    conditions = job.get("status", {}).get("conditions", [])
    return any(each["type"] in ("Completed", "Succeeded") and each["status"] == "True" for each in conditions)


@EACH_KIND
def test_a_job_starts_in_one_rack_of_one_worker_and_reports_back(fleet: Fleet, kind: str) -> None:
    for name in WORKERS:
        fleet[name].occupy(n0=8)

    job = submit(fleet, kind)

    worker = wait_for_start(fleet)
    assert worker.nodes("a") == ["n2", "n3"]
    assert [user for user in fleet.values() if user.pods("a")] == [worker]
    worker.finish("a")
    worker.wait(lambda: has_succeeded(fleet["manager"].request("GET", job)))


@EACH_KIND
def test_a_gang_that_has_quota_but_fits_no_rack_is_given_back_and_starts_elsewhere(fleet: Fleet, kind: str) -> None:
    east = fleet["east"]
    east.occupy(n0=8, n2=8)
    admit_in(fleet, "east")
    submit(fleet, kind)
    east.expect_waiting("a")
    assert "rack" in east.vcsched("explain", f"{kind}/a").stdout

    admit_in(fleet, "west")  # this evicts nothing; it decides the race of the workers for the next admission

    assert wait_for_start(fleet) is fleet["west"]
    east.wait(lambda: not east.pods("a"))
    assert "Workload evicted on worker cluster" in run(fleet["manager"], "get", "events", "-n", east.namespace)


@EACH_KIND
def test_a_job_is_suspended_and_resumed_in_the_manager(fleet: Fleet, kind: str) -> None:
    manager = fleet["manager"]
    submit(fleet, kind)
    assert "manager cluster" in wait_for_start(fleet).vcsched("suspend", f"{kind}/a").stderr

    assert manager.vcsched("suspend", f"{kind}/a").exit_code == 0

    manager.wait(lambda: not any(user.pods() for user in fleet.values()))
    manager.stays(lambda: not any(user.pods() for user in fleet.values()))
    assert manager.vcsched("resume", f"{kind}/a").exit_code == 0
    wait_for_start(fleet)
