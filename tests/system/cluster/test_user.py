"""A user with the chart's grant for one namespace runs jobs from start to end."""

import json
import os
import pty
import signal
import subprocess
import urllib.request

import pytest

from tests.system.cluster.helm import helm, phase, vcjob
from tests.system.cluster.kubectl import (
    JOBS,
    ROOT,
    SLEEP,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    forwarded,
    get,
    kubectl,
    leader,
    name_of,
    running,
    wait,
)
from tests.system.cluster.users import POD, TRAIN, prepare_data, user

__all__ = ["user"]


def test_a_job_on_two_nodes_with_a_volume_is_followed_through_an_eviction(user, tmp_path):
    data, out = prepare_data(), tmp_path / "out"

    submit = user.start(out, f"submit {POD} {data} --name train --pods 2 --gpus 1 --time 1h -f python -uc", TRAIN)
    wait(lambda: out.read_text().count("] /data True hello hello\n") == 2 or submit.poll())
    assert len({pod["spec"]["nodeName"] for pod in running("train")}) == 2, out.read_text()
    evicted = name_of(running("train")[1])
    eviction = json.dumps({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": evicted}})
    kubectl("create", "--raw", f"/api/v1/namespaces/{JOBS}/pods/{evicted}/eviction", "-f", "-", given=eviction)
    wait(lambda: out.read_text().count("] /data") == 4 or submit.poll())
    for pod in running("train"):
        kubectl("exec", name_of(pod), "--", "touch", "/dev/shm/done", ok=False)

    assert submit.wait() == 0, out.read_text()
    assert [out.read_text().count(each) for each in ("[0] /data", "] no newline\n", "train completed")] == [2, 2, 1]
    assert user.run("logs train --rank 0").stdout == "[0] /data True hello hello\n" * 2 + "[0] no newline\n"
    assert user.run("logs -f job/train --tail 0 --rank 0").returncode == 0


def test_a_gang_ends_when_one_rank_has_used_its_retries(user):
    program = f"import os; print('up'); os.environ['NODE_RANK'] == '1' and os._exit(7); {SLEEP}"

    done = user.run(f"submit {POD} --name bad --pods 2 --gpus 1 --retries 1 -f python -uc", program)

    assert (done.returncode, done.stdout.count("[1] up")) == (7, 2), done
    assert "job/bad failed: rank 1 failed (exit code 7)" in done.stderr
    assert not running("bad")


def test_a_time_limit_is_not_retried(user):
    done = user.run(f"submit {POD} --name timed --time 10s --retries 2 -f python -uc", SLEEP)

    assert "job/timed failed: rank 0 reached its time limit" in done.stderr
    assert len(get("pods")) == 1


def test_the_tasks_of_an_array_go_on_after_one_fails(user):
    program = "echo task $JOB_COMPLETION_INDEX; [ $JOB_COMPLETION_INDEX != 0 ]"

    done = user.run(f"submit {POD} --array 3 --gpus 1 --retries 0 -f sh -c", program)

    assert (done.returncode, sorted(done.stdout.splitlines()[1:])) == (1, [f"[{n}] task {n}" for n in range(3)]), done


def test_what_can_never_run_is_refused(user):
    for flags in ("--gpus 2", "--rack rakc", "--priority-class none", "-q none", "--volume none:/data"):
        assert "Error: the job cannot run" in user.run(f"submit {POD} {flags}").stderr
    assert not get("jobs.batch")


def test_a_shell_says_why_it_waits_has_a_terminal_and_frees_its_gpu(user, tmp_path):
    user.run(f"submit {POD} --name full --pods 2 --gpus 1 --time 1h python -c", SLEEP)
    wait(lambda: len(running("full")) == 2)
    (keyboard, terminal), out = pty.openpty(), tmp_path / "out"

    shell = user.start(out, f"shell {POD} --name mine --gpus 1", stdin=terminal)
    wait(lambda: "job/mine waits" in out.read_text() or shell.poll())
    user.run("cancel full")
    wait(lambda: "$ " in out.read_text() or shell.poll())
    os.write(keyboard, b"tty; exit 5\n")

    assert shell.wait() == 5, out.read_text()
    for said in ("expected start: in about", "full uses 2 of 2", "/dev/pts/"):
        assert said in out.read_text()
    wait(lambda: "its shell ended with exit code 5" in user.run("explain mine --history").stdout)
    wait(lambda: not get("jobs.batch,pods"))


def test_a_shell_ends_at_its_time_and_when_its_terminal_closes(user, tmp_path):
    shell = user.start(out := tmp_path / "out", f"shell {POD} sh -c", "echo inside; sleep 3600")
    timed = user.run(f"shell {POD} --time 15s", given="echo inside; sleep 3600\n")
    assert (timed.stdout, "reached its time limit" in timed.stderr) == ("inside\n", True), timed
    wait(lambda: "inside" in out.read_text())
    shell.send_signal(signal.SIGHUP)

    assert shell.wait() == 129
    wait(lambda: not get("jobs.batch,pods"))


def test_the_user_reads_and_suspends_a_vcjob_and_finds_it_on_the_page(user):
    apply(vcjob("mine", container(f"print('up'); {SLEEP}")))

    wait(lambda: "[worker-1] up" in user.run("logs mine").stdout)
    with forwarded(*user.command, "ui", "--port=0") as url:
        for path, text in ("/", b"<title>"), ("/js/app.js", b"import"), ("/api/jobs?state=runs", b"mine"):
            assert text in urllib.request.urlopen(url + path).read()
    assert user.run("suspend mine").stdout == "vcjob/mine suspended\n"
    wait(lambda: phase("mine") == "Aborted")
    wait(lambda: "vcjob/mine" in user.run("jobs --state suspended").stdout)


def test_questions_of_the_user_and_of_an_administrator_outlast_the_end_of_the_leader(user):
    for command in user.command, [VCSCHED, f"--kubeconfig={os.environ['KUBECONFIG']}"]:
        kubectl("delete", "pod", leader(), "--wait=false", namespace=SYSTEM)
        for line in ["queues"], ["jobs", "-n", JOBS], ["usage", "-n", JOBS]:
            done = subprocess.run([*command, *line], capture_output=True, text=True)
            assert done.returncode == 0, done.stderr


def test_an_upgrade_that_names_a_missing_certificate_changes_nothing(user):
    def generations():
        return [each["metadata"]["generation"] for each in get("deployments", namespace=SYSTEM)]

    before = generations()

    helm("upgrade", "vcsched", ROOT / "deploy/chart", "--reuse-values", "--set=tls.secret=x", "--timeout=40s", ok=False)

    assert generations() == before
    assert get("events", "--field-selector=reason=FailedMount", namespace=SYSTEM)
    assert user.run("usage").returncode == 0


@pytest.mark.usefixtures("user")
def test_the_standard_roles_cover_vcjobs_and_podgroups():
    for role, expected in ("view", ["yes", "no"]), ("edit", ["yes", "yes"]):
        kubectl("create", "rolebinding", role, f"--clusterrole={role}", f"--user={role}")
        for kind in ("jobs.batch.volcano.sh", "podgroups.scheduling.volcano.sh"):
            said = [kubectl("auth", "can-i", verb, kind, f"--as={role}", ok=False) for verb in ("list", "create")]
            assert [each.strip() for each in said] == expected
