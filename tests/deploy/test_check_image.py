"""The chart's check of the image's version.

tests/system/cluster/test_upgrade.py runs it in the previous release's image.
"""

import subprocess
import sys

import pytest

from benchmarks.releases import LAST_RELEASE
from tests.support.deploy.rendering import VERSION, chart

pytestmark = pytest.mark.slow

HOOK = "Pod/vcsched-check-scheduler-image"


@pytest.mark.parametrize(
    ("installed", "is_refused"),
    [(LAST_RELEASE, True), (VERSION, False), (f"{VERSION}+site.1", False), ("0.100.0", False), ("10.0", False)],
)
def test_the_installed_package_decides_and_neither_tag_nor_label(installed, is_refused, tmp_path):
    (container,) = chart("--is-upgrade")[HOOK]["spec"]["containers"]
    (tmp_path / "vcsched.dist-info").mkdir()
    (tmp_path / "vcsched.dist-info/METADATA").write_text(f"Name: vcsched\nVersion: {installed}\n")
    command = [sys.executable, *container["command"][1:], *container["args"]]

    done = subprocess.run(command, cwd=tmp_path, env={"VCSCHED_VERSION": VERSION}, capture_output=True, text=True)

    message = f"vcsched:{VERSION} is too old for this chart: it reports vcsched {installed}"
    assert (done.returncode, message in done.stderr) == (is_refused, is_refused)


@pytest.mark.parametrize(
    ("values", "images"),
    [
        ({"basic": {"image_tag_version": "a@sha256:0f"}}, ["vcsched:a@sha256:0f"]),
        ({"basic": {"image_tag_version": 7, "controller_image_name": "other"}}, ["other:7", "vcsched:7"]),
        ({"custom": {"scheduler_enable": False}}, [f"vcsched:{VERSION}"]),
    ],
)
def test_each_image_is_checked_once_before_an_upgrade_and_again_in_each_pod(values, images):
    objects = chart("--is-upgrade", **values).values()
    hooks = [obj["spec"]["containers"][0] for obj in objects if obj["kind"] == "Pod"]

    assert sorted(hook["image"] for hook in hooks) == images
    for pod in [obj["spec"]["template"]["spec"] for obj in objects if obj["kind"] == "Deployment"]:
        (check,), (main,) = pod["initContainers"], pod["containers"]
        assert (check["command"], check["args"]) == (hooks[0]["command"], [main["image"], VERSION])
        for field in ("image", "imagePullPolicy", "securityContext", "resources"):
            assert check[field] == main[field]


def test_the_hook_runs_first_and_wherever_the_scheduler_can():
    term = {"matchExpressions": [{"key": "zone", "operator": "Exists"}]}
    nodes = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [term]}}
    custom = {
        "scheduler_tolerations": [{"operator": "Exists"}],
        "default_ns": {"role": "system"},
        "default_affinity": {"nodeAffinity": nodes},
    }
    objects = chart("--is-upgrade", basic={"image_pull_secret": "login"}, custom=custom)
    hook, scheduler = objects[HOOK]["spec"], objects["Deployment/vcsched-scheduler"]["spec"]["template"]

    for field in ("tolerations", "nodeSelector", "imagePullSecrets", "securityContext", "priorityClassName"):
        assert hook[field] == scheduler["spec"][field]
    assert hook["affinity"]["nodeAffinity"] == nodes
    (beside,) = hook["affinity"]["podAffinity"]["preferredDuringSchedulingIgnoredDuringExecution"]
    assert beside["podAffinityTerm"]["labelSelector"]["matchLabels"].items() <= scheduler["metadata"]["labels"].items()
    assert objects[HOOK]["metadata"]["annotations"]["helm.sh/hook"] == "pre-upgrade"
    assert int(objects[HOOK]["metadata"]["annotations"]["helm.sh/hook-weight"]) < 0


def test_helm_template_renders_no_pod_since_kubectl_could_not_update_it():
    assert [name for name in chart() if name.startswith("Pod/")] == []
