"""A project or a team states the options of its jobs once."""

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml
from click.testing import CliRunner

from tests.cli.container import _at_home, write  # noqa: F401
from vcsched.cli.main import main
from vcsched.cli.submit import dry_run
from vcsched.kube import keys

PROJECT = "image: project\nvolume: [data:/data]\nworkdir: /data/me\ntime: 01:30:00\nenv: {WANDB: no, A: project}\n"
TEAM = "image: team\nqueue: vision\nvolumes: [other:/data, sets:/sets:ro]\nenv: [A=team, B=secret]\ngpu-type: H100\n"


@pytest.fixture
def objects(monkeypatch):
    """What the user may read in the cluster, by the end of its path."""
    found = {"namespaces/default": {"metadata": {"name": "default", "annotations": {keys.SUBMIT_DEFAULTS: TEAM}}}}
    found["vcsched-runner"] = {"template": {"spec": {"containers": [{"image": "ours"}]}}}
    cluster = SimpleNamespace(
        find=lambda path: next((obj for end, obj in found.items() if path.endswith(end)), None), request=lambda *_: {}
    )
    monkeypatch.setattr(dry_run, "connected", lambda: nullcontext(cluster))
    write("t.sh", "#!/bin/sh\n#SBATCH -p long -C ib\ntrue")
    return found


def submit(line):
    done = CliRunner().invoke(main, ["submit", "--dry-run", "--force", *line.split()])
    template = next(yaml.safe_load_all(done.stdout))["spec"]["template"] if done.stdout else {}
    return done, template.get("spec"), template.get("metadata", {}).get("annotations")


def test_options_win_over_directives_those_over_the_project_and_that_over_the_team(objects):
    write(".vcsched.yaml", PROJECT + "skip-directive: constraint")

    done, pod, annotations = submit("--workdir /data/run t.sh")

    (container,) = pod["containers"]
    variables = {each["name"]: each.get("value") for each in container["env"]}
    claims = [each["persistentVolumeClaim"]["claimName"] for each in pod["volumes"] if "persistentVolumeClaim" in each]
    assert (container["image"], container["workingDir"], annotations[keys.QUEUE_NAME]) == (
        "project",
        "/data/run",
        "long",
    )
    assert (pod["activeDeadlineSeconds"], claims, "nodeSelector" in pod) == (5400, ["data", "sets"], False)
    assert [variables[name] for name in ("WANDB", "A", "B")] == ["no", "project", "secret"]
    assert done.stderr.splitlines() == [
        "from .vcsched.yaml: --image project --volume data:/data --time 01:30:00 --env WANDB --env A",
        "from namespace default: --volume sets:/sets:ro --env B",
    ]


def test_the_teams_defaults_are_enough(objects):
    _, pod, annotations = submit("--gpus 1 nvidia-smi")

    assert (pod["containers"][0]["image"], annotations[keys.QUEUE_NAME]) == ("team", "vision")
    assert pod["nodeSelector"] == {keys.GPU_PRODUCT: "H100"}


def test_without_defaults_the_image_is_missing(objects):
    done, *_ = submit("--no-defaults true")

    assert (done.exit_code, "--image" in done.stderr, ".vcsched.yaml" in done.stderr) == (2, True, True)


def test_sent_files_stay_in_the_working_directory(objects):
    write(".vcsched.yaml", PROJECT)

    assert submit("--file t.sh cat t.sh")[1]["containers"][0]["workingDir"] == "/vcsched"


@pytest.mark.parametrize(("repository", "image"), [("home", "project"), ("home/src", "team"), ("other", "team")])
def test_the_file_is_found_only_inside_the_repository(objects, monkeypatch, tmp_path, repository, image):
    write(".vcsched.yaml", PROJECT)
    write(tmp_path / repository / ".git", "")
    Path("src/deep").mkdir(parents=True)
    monkeypatch.chdir("src/deep")

    assert submit("true")[1]["containers"][0]["image"] == image


@pytest.mark.parametrize(
    ("text", "said"),
    [
        ("imgae: a", "did you mean image?"),
        ("pods: 2", "pods can have no default"),
        ("force: true", "force can have no default"),
        ("image: [a, b]", "takes one value"),
        ("volume: a:/a\nvolume: b:/b", "twice"),
        ("volume: a:/a\nvolumes: [b:/b]", "twice"),
        ("image:", "needs a value"),
        ("env: {A: [1]}", "needs a value"),
        ("volume: data", "is not CLAIM:PATH"),
        ("- image", "one option on each line"),
        ("image: a\n\tqueue: b", "line 2"),
    ],
)
def test_a_wrong_file_is_refused_with_its_name(objects, text, said):
    write(".vcsched.yaml", text)

    done, *_ = submit("true")

    assert (done.exit_code, ".vcsched.yaml: " in done.stderr, said in done.stderr) == (2, True, True), done.stderr


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_is_read(objects, encoding):
    write(".vcsched.yaml", PROJECT.replace("\n", "\r\n").encode(encoding))

    assert submit("true")[1]["containers"][0]["image"] == "project"


@pytest.mark.parametrize(
    ("ours", "account", "flags", "expected"),
    [
        ([], ["team"], "", []),
        (["registry"], ["team"], "", ["team", "registry"]),
        (["registry"], None, "", []),
        ([], None, "--pull-secret mine", ["mine"]),
        (["registry"], [], "--runner-image public", []),
    ],
)
def test_the_secret_for_the_runners_image_does_not_displace_those_of_the_account(
    objects, ours, account, flags, expected
):
    objects["vcsched-runner"]["template"]["spec"]["imagePullSecrets"] = [{"name": each} for each in ours]
    if account is not None:
        objects["serviceaccounts/default"] = {"imagePullSecrets": [{"name": each} for each in account]}

    pod = submit(f"{flags} sh -c true")[1]

    assert [each["name"] for each in pod.get("imagePullSecrets", ())] == expected
    assert pod["initContainers"][0]["image"] == ("public" if "public" in flags else "ours")


def test_a_script_is_refused_if_the_cluster_names_no_image_for_the_runner(objects):
    del objects["vcsched-runner"]

    (script, *_), (plain, *_) = submit("--no-defaults --image a sh -c true"), submit("--no-defaults --image a true")

    assert (script.exit_code, "--runner-image" in script.stderr, plain.exit_code) == (1, True, 0)
