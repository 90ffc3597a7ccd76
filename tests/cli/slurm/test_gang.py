"""The pods of a job for Slurm start and end together, and only they can start tasks."""

import asyncio
import json
from pathlib import Path

import pytest

from tests.cli.container import SETTINGS, _at_home, kill, name_address, write  # noqa: F401
from tests.cli.slurm.steps import job_of, pod_names  # noqa: F401
from tests.cli.stopping import SAVES
from vcsched.runner import wire
from vcsched.runner.gang import PORT
from vcsched.runner.slurm.tasks import Launch, Task

pytestmark = pytest.mark.slow
WAITS = "srun sh -c 'echo up; until [ -e done ]; do sleep 0.05; done'"


def up(first, tasks=2):
    assert [first.stdout.readline() for _ in range(tasks)] == ["up\n"] * tasks


def test_the_script_starts_only_when_all_pods_are_there_and_says_which_is_missing(monkeypatch):
    monkeypatch.setitem(SETTINGS, "gang.NOTE_S", 0.1)
    job = job_of("-N2", "srun hostname | sort")

    with job.start(0) as first:
        assert "waits for pod t-1" in first.stdout.readline()
        with job.start(1) as second:
            assert (first.stdout.read(), first.wait(), second.wait()) == ("t-0\nt-1\n", 0, 0)


@pytest.mark.parametrize("rank", [0, 1])
def test_a_pod_whose_peer_never_comes_gives_up(monkeypatch, rank):
    monkeypatch.setitem(SETTINGS, "gang.NOTE_S", 0.1)
    monkeypatch.setitem(SETTINGS, "gang.JOIN_S", 0.1)

    with job_of("-N2", "srun true; echo ran").start(rank) as pod:
        assert ("ran\n" in pod.stdout.read(), pod.wait()) == (False, 126)


@pytest.mark.parametrize("stopped", [[0], [1], [0, 1]], ids=str)
def test_sigterm_to_any_pod_lets_the_tasks_in_all_save_once(stopped):
    write("../image/saves.py", SAVES)
    job = job_of("-N2", "srun sh -c 'SAVED=saved-$SLURM_PROCID python3 saves.py'; echo next step")

    with job.gang() as pods:
        up(pods[0])
        for rank in stopped:
            pods[rank].terminate()
        log, code = pods[0].stdout.read(), pods[0].wait()

        assert (code, log.count("saving"), "next step" in log) == (143, 2, False)
        assert [Path(f"../image/saved-{rank}").read_text() for rank in (0, 1)] == ["with its worker"] * 2
        assert pods[1].wait() == 143 if 1 in stopped else pods[1].poll() is None


def test_the_loss_of_a_pod_ends_the_script_without_a_success():
    with job_of("-N2", f"{WAITS}; sleep 5; exit 0").gang() as (first, second):
        up(first)
        kill(second)

        assert ("pod t-1 is lost" in first.stdout.read(), first.wait()) == (True, 143)


@pytest.mark.parametrize("end", ["fails", "is lost"])
def test_the_other_pods_end_their_tasks_and_outlive_a_script_that_has_not_succeeded(monkeypatch, end):
    monkeypatch.setitem(SETTINGS, "worker.LINGER_S", 0.5)
    task = "srun -N1 -n1 -w t-1 sh -c 'trap \"echo >ended; exit\" TERM; echo up; while :; do sleep 0.05; done'"

    with job_of("-N2", f"{task} & until [ -e done ]; do sleep 0.05; done; exit 3").gang() as (first, second):
        up(first, 1)
        kill(first) if end == "is lost" else write("../image/done", "")

        assert (second.wait(), Path("../image/ended").exists()) == (143, True)
        assert end == "is lost" or first.wait() == 3


async def launch_as(address, kind, key, token="?"):
    """Try all that a pod can send to another's runner. Return whether that has let it in."""
    try:
        link = await wire.connect(wire.Address(address, PORT), kind, key)
    except OSError:
        return False
    link.send("launch", launch=Launch(["touch intruded"], [Task(0, {})]), rank=1, token=token, address=[address, 1])
    answer = await link.receive()
    await link.close()
    return answer is not None


@pytest.mark.parametrize("kind", [wire.JOINING, wire.RUNNING])
def test_a_pod_of_another_team_starts_nothing_even_if_it_knows_the_jobs_uid(kind):
    job = job_of("-N2", WAITS)

    with job.gang() as (first, _):
        up(first)
        addresses = json.loads(Path("../names").read_text()).values()
        results = [asyncio.run(launch_as(each, kind, key)) for each in addresses for key in (job.uid, "guess")]
        write("../image/done", "")

        assert (results, first.wait(), Path("../image/intruded").exists()) == ([False] * 4, 0, False)


@pytest.mark.parametrize("superseded", [0, 1])
def test_a_superseded_pod_neither_starts_a_task_nor_gets_one(superseded):
    job = job_of("-N2", "srun sh -c 'echo $VCSCHED_POD >>ran'")

    with job.start(superseded, pod="old", has_name=False) as old, job.gang() as pods:
        codes = [pod.wait() for pod in pods]
        kill(old)

    assert (codes, sorted(Path("../image/ran").read_text().split())) == ([0, 0], ["pod-0", "pod-1"])


def test_the_key_of_an_earlier_run_opens_no_pod_of_the_next():
    job = job_of("-N2", WAITS)
    with job.gang() as (first, _):
        up(first)
        key = json.loads(Path(job.folder, ".run/session.json").read_text())["key"]
        assert asyncio.run(launch_as(job.address, wire.RUNNING, key))

    with job.gang() as (first, _):
        up(first)

        assert not asyncio.run(launch_as(job.address, wire.RUNNING, key))


def test_a_name_that_still_leads_to_another_jobs_pod_gives_that_no_task():
    other, job = job_of("-N2", "srun true"), job_of("-N2", "srun printenv VCSCHED_POD")

    with other.start(1, pod="other") as stranger, job.start(0, pod="first") as first:
        with job.start(1, pod="second", has_name=False):
            name_address("t-1.t", job.address)
            assert sorted(first.stdout.read().split()) == ["first", "second"]
        kill(stranger)
