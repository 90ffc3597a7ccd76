"""A job is deleted and submitted again while its old pod may still run."""

# ruff: noqa: F811

import time
from contextlib import ExitStack

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.shells import SHELLS
from tests.cli.writers import KILLED, data, records, running, stopped  # noqa: F401
from tests.support.cli.stage import (
    Stage,
    nothing_else,  # noqa: F401
)
from tests.support.workloads.operators import made, pod, template
from vcsched.cli.client.cluster import connected
from vcsched.cli.submit import policies, resubmission
from vcsched.client import Client, RefusedError
from vcsched.kube import keys
from vcsched.kube.http.login import Login
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow


@pytest.fixture
def stage(tmp_path, monkeypatch):
    """The pod of the deleted job `run` is on a node that does not answer."""
    monkeypatch.setattr(resubmission, "STOP_S", 0)
    monkeypatch.setattr(policies, "CREATION_S", 0)
    old = pod("run-0-old", template(nodeName="cut-off"), labels={keys.BATCH_JOB_NAME: "run"})
    with ApiServer([*World().objects(), old | {"status": {"phase": "Running"}}]) as server:
        server.delete("pods", "run-0-old")
        yield Stage(server, tmp_path)


def test_the_same_name_is_refused_while_the_old_pod_may_run(stage):
    for flags in "", "--force":
        done = stage.run(f"submit --image a --name run {flags} python train.py")
        assert (done.exit_code, "run-0-old" in done.stderr, "cut-off" in done.stderr) == (1, True, True)
    with pytest.raises(RefusedError, match="run-0-old"):
        Client(kubeconfig=stage.kubeconfig).submit(image="a", name="run", command=["python", "train.py"])

    assert stage.names("Job", "batch/v1") == []


@pytest.mark.parametrize("flags", ["--name other", "--name run --force-delete"])
def test_another_name_and_a_user_who_accepts_two_copies_are_not_refused(stage, flags):
    assert stage.run(f"submit --image a {flags} python train.py").exit_code == 0


def test_the_job_is_created_as_soon_as_the_old_pod_has_stopped(stage, monkeypatch):
    path = "/api/v1/namespaces/default/pods/run-0-old/status"

    def stop(_):
        assert stage.names("Job", "batch/v1") == []
        with connected(Login.load(str(stage.kubeconfig))) as api:
            api.request("PATCH", path, {"status": {"phase": "Failed"}})

    monkeypatch.setattr(resubmission, "say", stop)  # it says that it waits

    assert stage.run("submit --image a --name run python train.py").exit_code == 0
    assert stage.names("Job", "batch/v1") == ["run"]


UNNAMED = "submit --image a --volume d:/d python train.py"


@pytest.fixture
def volume(stage):
    stage.server.create(made("v1", "PersistentVolumeClaim", "d", {"accessModes": ["ReadWriteMany"]}))


def submitted(stage, line=UNNAMED):
    """Submit a job, and return its Job."""
    done = stage.run(line.replace("submit", "submit -o name"))
    assert done.exit_code == 0, done.output
    name = done.stdout.strip().removeprefix("job.batch/")
    return next(job for job in stage.server.objects("Job", "batch/v1") if job["metadata"]["name"] == name)


def fingerprint(job):
    return job["metadata"].get("labels", {}).get(keys.FINGERPRINT)


def cancel(stage, job):
    assert stage.run(f"cancel job/{job['metadata']['name']}").exit_code == 0


@pytest.mark.parametrize("line", [UNNAMED, "submit --image a upload-to-a-bucket"])
def test_the_same_command_without_a_name_is_refused_while_the_old_pod_may_run(stage, volume, line):
    job = submitted(stage, line)
    old = pod("lost", template(nodeName="cut-off"), labels=job["spec"]["template"]["metadata"]["labels"])
    cancel(stage, job)
    stage.server.load([old | {"status": {"phase": "Running"}}])

    done = stage.run(line)

    assert (done.exit_code, "lost" in done.stderr, "cut-off" in done.stderr) == (1, True, True)
    assert stage.names("Job", "batch/v1") == []
    assert stage.run(f"{line} --seed 2").exit_code == 0


@pytest.mark.parametrize(
    ("change", "is_the_same"),
    [("--cpu 2", True), ("--time 1h", True), ("-e SEED=2", False), ("--workdir /d/b", False), ("--array 0-3", False)],
)
def test_only_what_a_job_writes_decides_whose_successor_it_is(stage, volume, change, is_the_same):
    cancel(stage, first := submitted(stage))

    second = submitted(stage, UNNAMED.replace("submit", f"submit {change}"))

    assert fingerprint(first)
    assert (fingerprint(second) == fingerprint(first)) == is_the_same


def test_a_slurm_script_with_files_has_the_same_fingerprint_until_a_file_changes(stage, volume, monkeypatch):
    write("job.sh", "#!/bin/sh\n#SBATCH --job-name=train\npython train.py\n")
    write("train.py", "first")
    line = "submit --image a --volume d:/d --file train.py job.sh"
    cancel(stage, first := submitted(stage, line))
    monkeypatch.setattr(time, "time", lambda now=time.time: now() + 5)
    cancel(stage, second := submitted(stage, line))
    write("train.py", "other")

    assert fingerprint(first) == fingerprint(second) != fingerprint(submitted(stage, line))


def test_only_the_first_of_identical_jobs_that_run_side_by_side_has_the_fingerprint(stage, volume):
    assert [bool(fingerprint(submitted(stage))) for _ in range(3)] == [True, False, False]


def test_identical_jobs_that_are_submitted_at_the_same_moment_do_not_share_a_fingerprint(stage, volume, monkeypatch):
    first = submitted(stage)
    looks = iter([lambda *_: set(), resubmission._unfinished_jobs])  # the first look comes before the other Job
    monkeypatch.setattr(resubmission, "_unfinished_jobs", lambda *given: next(looks)(*given))

    second = submitted(stage)

    assert (bool(fingerprint(first)), fingerprint(second)) == (True, None)
    assert len(stage.names("Job", "batch/v1")) == 2


def runnable(job):
    """Return an object that starts the containers of a Job as local processes."""
    result = Submitted("true")
    result.job, result.pod = job, job["spec"]["template"]["spec"]
    (result.container,) = result.pod["containers"]
    return result


@SHELLS
@pytest.mark.parametrize("again", ["", "--name OLD"])
def test_a_job_without_a_name_that_is_submitted_again_stops_its_force_deleted_pod(stage, volume, data, shell, again):
    line = f"submit --image a --volume d:{data} ./saves.py {data}"
    cancel(stage, first := submitted(stage, line))
    second = submitted(stage, line.replace("submit", f"submit {again}").replace("OLD", first["metadata"]["name"]))

    with running(runnable(first), "old", shell) as (old, _), running(runnable(second), "new", shell) as (new, _):
        assert stopped(new) == 143
        assert stopped(old) == KILLED

    assert (data / "checkpoint").read_text() == "new"


def test_identical_jobs_and_a_renamed_copy_run_side_by_side_and_leave_no_record(stage, volume, data):
    line = f"submit --image a --volume d:{data} ./saves.py {data}"
    first, second = submitted(stage, line), submitted(stage, line)
    clone = first | {"metadata": first["metadata"] | {"name": "clone"}}

    with ExitStack() as stack:
        jobs = {"a": first, "b": second, "c": clone}
        containers = [stack.enter_context(running(runnable(job), name))[0] for name, job in jobs.items()]
        assert [stopped(each) for each in containers] == [143] * 3

    assert records(data) == []
