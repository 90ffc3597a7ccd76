"""A job is deleted and submitted again while its old pod may still run."""

# ruff: noqa: F811

import os
import signal
from contextlib import ExitStack
from itertools import permutations
from types import SimpleNamespace

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.cli.writers import KILLED, data, records, running, stopped  # noqa: F401
from tests.support.cli.stage import (
    Stage,
    nothing_else,  # noqa: F401
)
from tests.support.workloads.operators import made, pod, template
from vcsched.client import Client, RefusedError
from vcsched.client.access.cluster import connected
from vcsched.client.submit import policies, resubmission
from vcsched.kube import keys
from vcsched.kube.http.login import Login
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World, with_runner

pytestmark = pytest.mark.slow


@pytest.fixture
def stage(tmp_path, monkeypatch):
    """The pod of the deleted job `run` is on a node that does not answer."""
    monkeypatch.setattr(resubmission, "STOP_S", 0)
    monkeypatch.setattr(policies, "CREATION_S", 0)
    old = pod("run-0-old", template(nodeName="cut-off"), labels={keys.BATCH_JOB_NAME: "run"})
    with ApiServer([*World().objects(), *with_runner(), old | {"status": {"phase": "Running"}}]) as server:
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
    done = stage.run(line.replace("submit", "submit -o name", 1))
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


def test_a_job_that_is_submitted_while_another_waits_for_the_old_pod_waits_too(stage, volume, monkeypatch):
    labels = (job := submitted(stage))["spec"]["template"]["metadata"]["labels"]
    cancel(stage, job)
    stage.server.load([pod("lost", template(nodeName="cut-off"), labels=labels) | {"status": {"phase": "Running"}}])
    meanwhile = []

    def submit_another(_):
        monkeypatch.setattr(resubmission, "say", lambda _: None)
        meanwhile.append(stage.run(UNNAMED))

    monkeypatch.setattr(resubmission, "say", submit_another)

    assert stage.run(UNNAMED).exit_code == 1
    assert [(done.exit_code, "lost" in done.stderr) for done in meanwhile] == [(1, True)]
    assert stage.names("Job", "batch/v1") == []


@pytest.mark.parametrize(
    ("change", "is_the_same"),
    [("--cpu 2", True), ("--time 1h", True), ("-e SEED=2", False), ("--workdir /d/b", False), ("--array 0-3", False)],
)
def test_only_what_a_job_writes_decides_whose_successor_it_is(stage, volume, change, is_the_same):
    cancel(stage, first := submitted(stage))

    second = submitted(stage, UNNAMED.replace("submit", f"submit {change}"))

    assert fingerprint(first)
    assert (fingerprint(second) == fingerprint(first)) == is_the_same


def test_a_slurm_script_with_files_has_the_same_fingerprint_until_a_file_changes(stage, volume):
    write("job.sh", "#!/bin/sh\n#SBATCH --job-name=train\npython train.py\n")
    write("train.py", "first")
    line = "submit --image a --volume d:/d --file train.py job.sh"
    cancel(stage, first := submitted(stage, line))
    os.utime("train.py", (0, 0))
    cancel(stage, second := submitted(stage, line))
    write("train.py", "other")

    assert fingerprint(first) == fingerprint(second) != fingerprint(submitted(stage, line))


def test_a_job_does_not_wait_for_the_pods_of_an_identical_job_that_began_meanwhile(stage, volume, monkeypatch):
    labels = (job := submitted(stage))["spec"]["template"]["metadata"]["labels"]
    cancel(stage, job)
    old, new = (pod(name, template(nodeName="n"), labels=labels) | {"status": {"phase": "Running"}} for name in "ab")
    stage.server.load([old])

    def replace_pod(_):
        with connected(Login.load(str(stage.kubeconfig))) as api:
            api.request("PATCH", "/api/v1/namespaces/default/pods/a/status", {"status": {"phase": "Failed"}})
        stage.server.load([new])

    monkeypatch.setattr(resubmission, "say", replace_pod)

    assert stage.run(UNNAMED).exit_code == 0


def test_an_unfinished_job_is_found_behind_pages_of_ended_ones(stage, volume, monkeypatch):
    monkeypatch.setattr(resubmission, "_PAGE", "1")
    names = sorted(submitted(stage)["metadata"]["name"] for _ in range(3))
    monkeypatch.setattr(resubmission, "time", SimpleNamespace(time=lambda: 2_000_000_000))

    def succeeds_after_the_end_of(*ended):
        status = {"conditions": [{"type": "Complete", "status": "True"}]}
        with connected(Login.load(str(stage.kubeconfig))) as api:
            for name in ended:
                api.request("PATCH", f"/apis/batch/v1/namespaces/default/jobs/{name}/status", {"status": status})
        cancel(stage, job := submitted(stage))
        return {"name": "VCSCHED_SUCCEEDS", "value": "2000000000"} in runnable(job).container["env"]

    assert (succeeds_after_the_end_of(*names[:2]), succeeds_after_the_end_of(names[2])) == (False, True)


@pytest.fixture
def submit_at(stage, volume, data, monkeypatch):
    """A function that submits the program that saves at SIGTERM, at a given minute."""

    def submit(minute, flags="", then=""):
        monkeypatch.setattr(resubmission, "time", SimpleNamespace(time=lambda: 10**9 + 60 * minute))
        return submitted(stage, f"submit {flags} --image a --volume d:{data} {then} ./saves.py {data}")

    return submit


def runnable(job):
    """Return an object that starts the containers of a Job as local processes."""
    result = Submitted("true")
    result.job, result.pod = job, job["spec"]["template"]["spec"]
    (result.container,) = result.pod["containers"]
    return result


@pytest.mark.parametrize("again", ["", "--name OLD"])
def test_a_job_without_a_name_that_is_submitted_again_stops_its_force_deleted_pod(stage, submit_at, data, again):
    cancel(stage, first := submit_at(0))
    second = submit_at(2, again.replace("OLD", first["metadata"]["name"]))

    with running(runnable(first), "old") as (old, _), running(runnable(second), "new") as (new, _):
        assert stopped(new) == 143
        assert stopped(old) == KILLED

    assert (data / "checkpoint").read_text() == "new"


def test_it_also_stops_the_pod_of_a_cancelled_job_that_had_run_beside_another(stage, submit_at, data):
    first, second = submit_at(0), submit_at(2)
    cancel(stage, first)
    cancel(stage, second)

    with running(runnable(second), "old") as (old, _), running(runnable(submit_at(4)), "new") as (new, _):
        assert old.wait() == KILLED
        assert stopped(new) == 143


def test_it_waits_for_a_pod_of_its_predecessor_that_has_not_recorded_its_end(stage, submit_at, data):
    cancel(stage, first := submit_at(0))
    with running(runnable(first), "old"):
        pass  # killed without a chance to record that
    (data / "done").touch()

    log, status = runnable(submit_at(2)).run(pod="new")

    assert ("pod old has not recorded its end" in log, status) == (True, 0)


def side_by_side(*jobs):
    """Run a pod of each job at once, stop them, and return their exit codes."""
    with ExitStack() as stack:
        pods = [stack.enter_context(running(runnable(job), f"pod-{at}"))[0] for at, job in enumerate(jobs)]
        return [stopped(each) for each in pods]


@pytest.mark.parametrize("order", list(permutations(range(3))), ids=str)
def test_identical_jobs_run_side_by_side_in_any_order_and_leave_no_record(submit_at, data, order):
    jobs = submit_at(0), submit_at(0), submit_at(5)

    assert side_by_side(*(jobs[at] for at in order)) == [143] * 3
    assert records(data) == []


def test_a_job_does_not_wait_for_a_later_identical_one_that_has_started_first(submit_at, data):
    first, second = submit_at(0), submit_at(5)

    with running(runnable(second), "later"), runnable(first).start(pod="earlier") as container:
        line = container.stdout.readline()
        stopped(container)

    assert line.startswith("up ")


@pytest.mark.parametrize(("text", "waits", "after"), [("old", True, "new ended"), ("old ended", False, "old ended")])
def test_version_1_of_a_dated_record_is_read(submit_at, data, text, waits, after):
    job = submit_at(2)
    (record := data / f".vcsched-fence-v1-{fingerprint(job)}-0-1000000000-a-830231").write_text(f"{text}\n")
    (data / "done").touch()

    log, status = runnable(job).run(pod="new")

    assert ("pod old has not recorded its end" in log, status, record.read_text()) == (waits, 0, f"{after}\n")


def test_jobs_that_are_submitted_together_and_overlook_each_other_all_run(submit_at, monkeypatch):
    monkeypatch.setattr(resubmission, "_unfinished_job", lambda *_: None)

    assert side_by_side(submit_at(0), submit_at(0.1), submit_at(0)) == [143] * 3


def test_renamed_and_restored_copies_of_a_manifest_stop_nothing_and_are_not_stopped(stage, submit_at):
    cancel(stage, restored := submit_at(0))
    job = submit_at(5)
    renamed = job | {"metadata": job["metadata"] | {"name": f"copy-{job['metadata']['name']}"}}

    assert side_by_side(job, renamed, restored) == [143] * 3


def test_a_dated_record_that_cannot_be_written_leaves_the_fence_of_the_job_itself(submit_at, data):
    job = submit_at(0)
    (data / f".vcsched-fence-v1-{fingerprint(job)}-0-1000000000-{job['metadata']['name']}").mkdir()

    assert side_by_side(job, job) == [KILLED, 143]


def test_a_pod_that_ran_beside_another_is_stopped_even_if_it_wakes_after_its_successors_end(stage, submit_at, data):
    first, second = submit_at(0), submit_at(2)
    cancel(stage, first)
    cancel(stage, second)

    with running(runnable(second), "old") as (old, _):
        os.killpg(old.pid, signal.SIGSTOP)
        assert side_by_side(submit_at(4)) == [143]
        os.killpg(old.pid, signal.SIGCONT)

        assert stopped(old) == KILLED
    assert (data / "checkpoint").read_text() == "pod-0"


def test_a_frozen_pod_is_stopped_although_the_identical_job_beside_it_has_ended_cleanly(stage, submit_at, data):
    first, second = submit_at(0), submit_at(0)

    with running(runnable(first), "healthy") as (healthy, _), running(runnable(second), "old") as (old, _):
        os.killpg(old.pid, signal.SIGSTOP)
        cancel(stage, first)
        cancel(stage, second)
        assert (stopped(healthy), side_by_side(submit_at(2))) == (143, [143])
        os.killpg(old.pid, signal.SIGCONT)

        assert stopped(old) == KILLED
    assert ((data / "checkpoint").read_text(), records(data)) == ("pod-0", [])


def test_of_several_new_copies_the_first_to_start_stops_the_old_pod_and_no_other(stage, submit_at):
    cancel(stage, cancelled := submit_at(0))
    first, second = submit_at(2), submit_at(5)

    with running(runnable(cancelled), "old") as (old, _), running(runnable(second), "new") as (new, _):
        assert old.wait() == KILLED
        assert side_by_side(first, submit_at(9)) == [143, 143]
        assert stopped(new) == 143


def test_a_job_that_has_taken_the_old_name_is_not_stopped_by_an_identical_one(stage, submit_at):
    cancel(stage, first := submit_at(0))
    with running(runnable(first), "old"):
        pass

    assert side_by_side(submit_at(2, f"--name {first['metadata']['name']}"), submit_at(4)) == [143, 143]


def test_the_order_of_the_volumes_does_not_hide_the_old_pod(stage, submit_at, data, tmp_path):
    stage.server.create(made("v1", "PersistentVolumeClaim", "e", {"accessModes": ["ReadWriteMany"]}))
    (other := tmp_path / "other").mkdir()
    cancel(stage, first := submit_at(0, f"--volume e:{other}"))
    second = submit_at(2, then=f"--volume e:{other}")

    with running(runnable(first), "old") as (old, _), running(runnable(second), "new") as (new, _):
        assert (old.wait(), stopped(new)) == (KILLED, 143)


def test_the_spelling_of_paths_does_not_change_the_fingerprint(stage, volume):
    write("job.sh", "#!/bin/sh\ntrain\n")
    lines = "d:/d --log-dir /d/l job.sh", "d:/d/ --log-dir /d/l/ ./job.sh", "d:/d --log-dir /d/l --script job.sh"

    assert len({fingerprint(submitted(stage, f"submit --image a --volume {line}")) for line in lines}) == 1
