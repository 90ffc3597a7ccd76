"""A script asks for a further run with `scontrol requeue` or `sbatch "$0"`. Its pods then exit with 199."""

import pytest

from tests.cli.container import _at_home, skip_time, write  # noqa: F401
from tests.cli.slurm.steps import job_of, lines, pod_names  # noqa: F401
from vcsched.kube import keys
from vcsched.runner.plan import ASKS_FOR_RUN

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    "body",
    [
        "scontrol requeue $SLURM_JOB_ID; sleep 600",
        "srun sh -c '[ $SLURM_PROCID = 0 ] || scontrol requeue $SLURM_JOB_ID; sleep 600'",
        'srun true; sbatch "$0"; exit 0',
        "srun true; sbatch t.sh; exit 3",
        'sbatch --parsable --dependency=afterany:$SLURM_JOB_ID "$0"; srun false',
        'sbatch -d afterok:$SLURM_JOB_ID "$0"; srun true',
        'sbatch -d afternotok:$SLURM_JOB_ID "$0"; srun false',
    ],
)
def test_all_pods_ask_for_the_run(body):
    with job_of("-N2", body, "--in-first-pod").gang() as pods:
        assert ("for run 2 of 10" in pods[0].stdout.read(), [pod.wait() for pod in pods]) == (True, [ASKS_FOR_RUN] * 2)


@pytest.mark.parametrize(("kind", "code"), [("afterok", 3), ("afternotok", 0)])
def test_a_dependency_that_is_not_met_leads_to_no_run(kind, code):
    assert job_of("-n1", f'sbatch -d {kind}:$SLURM_JOB_ID "$0"; exit {code}').run()[1] == code


@pytest.mark.parametrize("call", ['sbatch "$0"', "scontrol requeue $SLURM_JOB_ID"])
def test_the_last_run_that_is_allowed_fails_if_it_asks_for_another(call):
    job = job_of("-n1", f"{call}; exit 0", "--max-runs 3")

    (_, second), (log, third) = (job.run(annotations={keys.REQUEUES: count}) for count in "12")

    assert (second, third in (1, 143), "--max-runs" in log) == (ASKS_FOR_RUN, True, True)


@pytest.mark.parametrize("call", ['sbatch "$0" 2', 'sbatch -N2 "$0"', 'sbatch -d afterok:1 "$0"', "sbatch other.sh"])
def test_any_other_submission_fails_the_job(call):
    log, code = job_of("-n1", f"{call}; exit 0").run()

    assert (code, "is not supported" in log) == (1, True)


def test_a_request_outlasts_a_program_that_uses_up_the_grace_period():
    body = "sbatch \"$0\" >/dev/null; trap 'echo stopping' TERM; echo up; while :; do sleep 0.05; done 2>/dev/null"

    with job_of("-n1", body).start() as pod:
        assert pod.stdout.readline() == "up\n"
        pod.terminate()
        assert pod.stdout.readline() == "stopping\n"
        skip_time(pod, 28.1)

        assert pod.wait() == ASKS_FOR_RUN


def test_a_scripts_own_exit_code_199_asks_for_nothing():
    assert job_of("-n1", "exit 199").run()[1] == 1


@pytest.mark.parametrize(
    ("annotations", "count"),
    [
        ({}, "none"),
        ({keys.RESTARTS: "0", keys.INDEX_IGNORED_FAILURES: "4"}, "none"),
        ({keys.RESTARTS: "3"}, "3"),
        ({keys.INDEX_IGNORED_FAILURES: "1"}, "1"),
    ],
)
def test_the_script_and_its_tasks_know_how_often_the_job_has_restarted(annotations, count):
    assert lines(job_of("-N2", "srun sh -c 'echo ${SLURM_RESTART_COUNT-none}'"), annotations=annotations) == [count] * 2


def test_a_script_that_forbids_it_does_not_run_twice():
    job = job_of("--no-requeue", "echo ran")

    log, code = job.run(annotations={keys.RESTARTS: "1"})

    assert (job.run(), "ran\n" in log, code) == (("ran\n", 0), False, 126)
