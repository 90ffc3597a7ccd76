"""`queue create` and `queue set` write caps, time limits and idle times, and `queues` and `explain` show them."""

import json

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.mixed_gpus import Mixed
from vcsched.answers.questions.queue import queue
from vcsched.answers.questions.queues import queues
from vcsched.cli.main import main
from vcsched.cli.submit import dry_run
from vcsched.client.submit import submission
from vcsched.kube import keys
from vcsched.model.queue_times import KEYS
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

GPU = keys.NVIDIA_GPU
T4 = f"{GPU}:Tesla-T4"


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    world = World()
    world.nodes(2, cpu=8, resources={GPU: 4}, labels={keys.GPU_PRODUCT: "Tesla-T4"})
    with ApiServer(world.objects()) as server:
        kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("settings") / "kubeconfig")
        with as_installed(kubeconfig) as daemon:

            def invoke(line):
                return CliRunner().invoke(main, f"--kubeconfig={kubeconfig} {line} --daemon={daemon.healthz}")

            wait(lambda: "Tesla-T4" in invoke("nodes").stdout)
            assert "MAX-" not in invoke("queues").stdout
            assert invoke("queue create dept --max-time-limit 1d --max-jobs-per-user 3").stderr == ""
            yield invoke


def written(done):
    annotations = json.loads(done.stdout)["metadata"].get("annotations") or {}
    return {key.removeprefix("vcsched.io/"): text for key, text in annotations.items()}


def test_each_setting_is_written_kept_and_removed(run):
    times = "--default-time-limit 90m --max-time-limit 2-00:00:00 --idle-warn-after 1h --idle-end-after 0"
    made = run(f"queue create q --max-gpus-per-user 8 --max-jobs-per-user 5 {times} --protection-limit 1h -o json")
    kept = {"max-jobs-per-user": "5", "default-time-limit": "1h30m", "max-time-limit": "2d", "idle-warn-after": "1h"}
    kept |= {"idle-end-after": "0", "protection-limit": "1h"}
    assert written(made) == kept | {"max-gpus-per-user": "8"}

    for change, result in (f"{T4}=2", f"{GPU}=8,{T4}=2"), (f"{GPU}-", f"{T4}=2"):
        assert written(run(f"queue set q --max-gpus-per-user {change} -o json")) == kept | {"max-gpus-per-user": result}
    assert written(run(f"queue set q --max-gpus-per-user {T4}- -o json")) == kept
    assert written(run(f"queue set q {' '.join(f'--{name} none' for name in kept)} -o json")) == {}
    assert written(run("queue create plain --max-gpus-per-user none -o json")) == {}


@pytest.mark.parametrize(
    "flag",
    [
        *[
            f"--max-gpus-per-user={text}"
            for text in ("", "1.5", "-1", "cpu=4", f"{GPU}-", f"{GPU}:L4=1", "amd.com/gpu=1")
        ],
        *[f"--max-jobs-per-user={text}" for text in ("0", "many")],
        *[f"--max-time-limit={text}" for text in ("0", "30", "-1h", "999999w")],
    ],
)
def test_a_bad_value_is_refused_with_its_flag(run, flag):
    done = run(f"queue create bad {flag}")

    assert (done.exit_code, flag.partition("=")[0] in done.stderr) == (2, True), done.output


@pytest.mark.parametrize(
    ("flags", "facts"),
    [
        ("--default-time-limit 3h --max-time-limit 2h", ["--default-time-limit 3h", "2h"]),
        ("--parent dept --default-time-limit 2d", ["--default-time-limit 2d", "1d"]),
        ("--parent dept --max-time-limit 2d", ["--max-time-limit 2d", "1d"]),
        ("--parent dept --max-jobs-per-user 4", ["dept", "3 running jobs"]),
        ("--idle-end-after 1h", ["--idle-warn-after"]),
    ],
)
def test_a_contradiction_is_accepted_with_a_warning(run, flags, facts):
    done = run(f"queue create odd {flags} --dry-run")

    (warning,) = done.stderr.splitlines()
    assert (done.exit_code, [fact for fact in facts if fact not in warning]) == (0, [])


def test_the_settings_in_force_are_shown_with_their_source(run):
    assert run("queue create team --parent dept --max-jobs-per-user 2 --default-time-limit 1h").stderr == ""
    wait(lambda: "team" in run("queues").stdout)

    assert json.loads(run("explain queue/team -o json").stdout)["settings"] == [
        {"name": "max-jobs-per-user", "value": "2", "queue": "team"},
        {"name": "max-jobs-per-user", "value": "3", "queue": "dept"},
        {"name": "default-time-limit", "value": "1h", "queue": "team"},
        {"name": "max-time-limit", "value": "1d", "queue": "dept"},
    ]
    assert "max-time-limit 1d (from dept)" in run("explain queue/team").stdout
    assert "2, 3 (from dept)" in run("queues").stdout


def test_a_submitted_job_waits_at_the_cap_until_that_is_removed(run):
    assert run("queue create lab --max-gpus-per-user 2").exit_code == 0
    wait(lambda: "lab" in run("queues").stdout)
    assert run("submit --name large --image i -q lab --gpus 4").exit_code != 0
    for name in "ab":
        assert run(f"submit --name {name} --image i -q lab --gpus 2").exit_code == 0
    wait(lambda: f"{GPU} 2 (2 taken)" in run("jobs -o wide").stdout)

    assert run("queue set lab --max-gpus-per-user none").exit_code == 0

    wait(lambda: run("jobs").stdout.count("Running"), 2)


def test_submit_judges_the_cap_of_its_caller(run, monkeypatch):
    def submit(user, flags):
        for module in submission, dry_run:
            monkeypatch.setattr(module, "user_of", lambda _: user)
        return run(f"submit --image i -q shared --gpus 1 {flags}")

    assert run("queue create shared --max-gpus-per-user 1").exit_code == 0
    wait(lambda: "shared" in run("queues").stdout)
    assert submit("ann", "--name first").exit_code == 0

    wait(lambda: [submit(user, "--dry-run").exit_code for user in ("ann", "bob")], [1, 0])
    assert "ann" not in submit("ann", "--dry-run").stdout.replace("annotations", "")
    assert "user ann" in submit("ann", "--name pair --pods 2").stderr


@pytest.mark.parametrize(("after", "warns"), [("1h", True), ("0", False), ("none", False)])
def test_an_idle_rule_without_readings_is_set_with_a_warning(run, after, warns):
    done = run(f"queue create quiet --idle-warn-after {after} --dry-run")

    assert (done.exit_code, "history_prometheus_url" in done.stderr) == (0, warns)


@pytest.mark.parametrize("key", [keys.MAX_GPUS_PER_USER, keys.MAX_JOBS_PER_USER, *KEYS])
def test_an_unreadable_setting_is_reported_and_not_shown(key):
    world = Mixed(h100=1).teams("a", annotations={key: "soon"}).teams("b", parent="a")
    world.play()

    of_child = queue(world.cache, world.scheduler, {"key": "b"})

    assert (of_child.settings, [key in text for text in of_child.warnings]) == ([], [True, True])
    assert queues(world.cache, world.scheduler, {}).warnings == sorted(of_child.warnings)
