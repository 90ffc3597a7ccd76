"""`team add`, `list` and `remove`, and the jobs that a change would strand, beside a running scheduler."""

import json

import pytest
import yaml
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from vcsched.cli.main import main
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World, with_runner

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    """A cluster in which the namespaces `lab` and `guests` each have a waiting job in the open queue `shared`."""
    world = World()
    world.nodes(2, cpu=8, resources={"nvidia.com/gpu": 4})
    world.queue("shared")
    for name, gpus in ("lab", 2), ("guests", 4):
        world.namespace(name)
        world.gang(f"of-{name}", cpu=100, requests={"nvidia.com/gpu": gpus}, queue="shared", namespace=name)
    home, runner = with_runner()
    runner["template"]["spec"]["imagePullSecrets"] = [{"name": "pull"}]
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pull", "namespace": "volcano-system"}}
    with ApiServer([*world.objects(), home, runner, secret | {"type": "Opaque", "data": {"a": "YQ=="}}]) as server:
        kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("teams") / "kubeconfig")
        with as_installed(kubeconfig) as daemon:

            def invoke(line):
                return CliRunner(env={"VCSCHED_DAEMON": daemon.healthz}).invoke(
                    main, line, env={"KUBECONFIG": str(kubeconfig)}
                )

            wait(lambda: invoke("jobs -A").stdout.count("of-"), 2)
            yield invoke


def teams(run):
    return {each.pop("name"): each for each in json.loads(run("team list -o json").stdout)["teams"]}


def members(run, name):
    return [each["name"] for each in teams(run)[name]["members"]]


def job(run, namespace):
    return next(iter(json.loads(run(f"jobs -n {namespace} -o json").stdout)["jobs"]), {})


def test_a_new_team_runs_a_job_in_its_queue_which_outlives_the_team(run):
    assert run("team add vision --group vision-team --weight 2").exit_code == 0
    assert run("submit -n vision --image busybox --cpu 1 -- sleep 60").exit_code == 0
    wait(lambda: [job(run, "vision").get(key) for key in ("queue", "state")], ["vision", "Running"])
    assert teams(run)["vision"] == {
        "queue": "vision",
        "weight": 2,
        "podSecurity": "baseline",
        "members": [{"kind": "Group", "name": "vision-team"}],
        "hasGrant": False,
    }

    assert run("team remove vision --dry-run").exit_code == 0
    assert "vision" in teams(run)
    assert run("team remove vision").exit_code == 0

    assert "vision" not in teams(run)
    assert [job(run, "vision")[key] for key in ("queue", "state")] == ["vision", "Running"]
    assert run("team remove vision").exit_code == 1


def test_a_repetition_changes_only_what_it_names(run):
    run("team add speech --group a --weight 3 --pod-security restricted")
    run("queue set speech --protection-limit 5h")
    before = teams(run)["speech"]

    assert {line.split()[-1] for line in run("team add speech --group a").stdout.splitlines()} == {"unchanged"}
    assert teams(run)["speech"] == before

    made = yaml.safe_load(run("team add speech --user ada@example.com -o yaml").stdout)["items"]
    assert (members(run, "speech"), teams(run)["speech"]["weight"]) == (["a", "ada@example.com"], 3)
    assert made[1]["metadata"]["annotations"][keys.PROTECTION_LIMIT] == "5h"

    assert [run(f"team remove speech --group {name}").exit_code for name in ("typo", "a")] == [1, 0]
    assert members(run, "speech") == ["ada@example.com"]


def test_a_dry_run_prints_the_objects_of_the_real_run_and_writes_nothing(run):
    printed = run("team add audio --group g --dry-run -o yaml").stdout
    assert "audio" not in teams(run)

    assert run("team add audio --group g -o yaml").stdout == printed
    kinds = [each["kind"] for each in yaml.safe_load(printed)["items"]]
    assert kinds == ["Namespace", "Queue", "ResourceQuota", "RoleBinding"]


def test_it_says_that_reclaim_is_off(run):
    assert "custom.scheduler_reclaim_enable=true" in run("team add text --dry-run").stderr


@pytest.mark.parametrize(
    "words", ["Vision", "a.b", "a --queue root", "a --queue A/b", "a --group ''", "a --weight 0", "a --user b,c"]
)
def test_bad_input_is_refused(run, words):
    assert run(f"team add {words}").exit_code == 2


@pytest.mark.parametrize(
    ("line", "stranded"),
    [
        ("team add lab --pod-security baseline", ["lab/of-lab"]),
        ("team add lab --pod-security baseline --queue shared", ["guests/of-guests"]),
        ("queue set shared --allowed-namespaces lab", ["guests/of-guests"]),
        ("queue set shared --allowed-namespaces lab,guests", []),
        ("queue set shared --parent closed", ["guests/of-guests", "lab/of-lab"]),
        ("queue set shared --capability cpu=99", ["guests/of-guests", "lab/of-lab"]),
        ("queue set shared --capability cpu=100,nvidia.com/gpu=4", []),
        ("queue set shared --capability nvidia.com/gpu=3", ["guests/of-guests"]),
        ("queue set shared --max-gpus-per-user 2", ["guests/of-guests"]),
        ("queue set shared --max-jobs-per-user 1", []),
        ("queue set closed --capability cpu=1", []),
        ("queue set shared --parent capped", ["guests/of-guests"]),
    ],
)
def test_a_change_names_the_jobs_that_it_would_strand_and_needs_force(run, line, stranded):
    run("queue create closed --allowed-namespaces default")
    run("queue create capped --max-gpus-per-user 2")

    plain, forced = run(f"{line} --dry-run"), run(f"{line} --dry-run --force")

    assert (plain.exit_code, forced.exit_code) == (int(bool(stranded)), 0)
    for done in plain, forced:
        assert [name for name in ("guests/of-guests", "lab/of-lab") if name in done.stderr] == stranded


def test_a_team_is_not_put_below_a_parent_whose_cap_its_waiting_job_exceeds(run):
    run("queue create small --max-gpus-per-user 2")
    run("team add moved")
    assert run("submit -n moved --name wide --image busybox --pods 3 --gpus 4 --force -- true").exit_code == 0
    wait(lambda: job(run, "moved").get("requests"), "12")

    done = run("team add moved --parent small")

    assert (done.exit_code, "moved/wide" in done.stderr) == (1, True)


def test_a_job_that_waits_for_another_is_named_before_it_has_pods(run):
    run("team add steps")
    assert run("submit -n steps --name first --image busybox --cpu 1 -- sleep 600").exit_code == 0
    assert run("submit -n steps --name second --image busybox --pods 2 --gpus 4 --after first -- true").exit_code == 0
    wait(lambda: [each["requests"] for each in json.loads(run("jobs -n steps -o json").stdout)["jobs"]].count("8"), 1)

    for limit in "--capability nvidia.com/gpu=4", "--max-gpus-per-user 4":
        done = run(f"queue set steps {limit}")
        assert (done.exit_code, "steps/second" in done.stderr, "steps/first" in done.stderr) == (1, True, False)


def test_a_capability_that_would_not_limit_the_queues_below_gets_a_warning(run):
    run("queue create above")
    run("queue create below --parent above")
    wait(lambda: "below" in run("queues").stdout)

    assert "enableHierarchy" in run("queue set above --capability cpu=1").stderr
    assert "enableHierarchy" not in run("queue set below --capability cpu=1").stderr


def test_a_namespace_with_pods_gets_no_pod_security_level_unasked(run):
    done = run("team add lab --force")

    assert (done.exit_code, "--pod-security" in done.stderr, "lab" in teams(run)) == (1, True, False)


def test_no_team_is_made_below_a_parent_that_excludes_it(run):
    run("queue create narrow --allowed-namespaces default")

    done = run("team add child --group g --parent narrow")

    assert (done.exit_code, "Queue narrow" in done.stderr, "child" in teams(run)) == (1, True, False)


def test_the_queue_of_an_idle_team_is_deleted_only_after_the_team(run):
    lines = "team add idle", "queue delete idle", "team remove idle", "queue delete idle"

    assert [run(line).exit_code for line in lines] == [0, 1, 0, 0]


def test_a_team_s_defaults_last_until_an_empty_file_removes_them(run, tmp_path):
    def image():
        manifest = run("submit -n defaulted --dry-run -o json true").stdout
        return manifest and json.loads(manifest)["items"][0]["spec"]["template"]["spec"]["containers"][0]["image"]

    images = []
    for text in "image: ours\n", "imag: other\n", None, "":
        (tmp_path / "defaults").write_text(text or "")
        done = run("team add defaulted --group a" + f" --defaults {tmp_path}/defaults" * (text is not None))
        images.append((done.exit_code == 0, image()))

    assert images == [(True, "ours"), (False, "ours"), (True, "ours"), (True, "")]


def test_the_secret_for_the_runner_s_image_is_copied_only_on_request(run):
    line = "team add pulling --group a"

    warned = ["--share-pull-secret" in run(f"{line} {flag}").stderr for flag in ("", "", "--share-pull-secret", "")]

    assert warned == [True, True, False, False]
