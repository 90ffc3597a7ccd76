"""The manual's helm and kubectl commands, and its objects, on a real API server. No pod runs: tests/system/cluster does
that."""

import shutil

import pytest
import yaml

from tests.docs.blocks import PAGES, Shell, blocks_of
from tests.docs.generated import ROOT
from tests.support.controlplane.launch import ControlPlane

pytestmark = pytest.mark.controlplane

README, TASKS = ROOT / "README.md", ROOT / "docs/tasks"
ESTABLISHED = "kubectl wait --for=condition=Established crd --all --timeout=120s"


@pytest.fixture(scope="module")
def shell(tmp_path_factory):
    with ControlPlane(tmp_path_factory.mktemp("controlplane")) as plane:
        folder = tmp_path_factory.mktemp("manual")
        with Shell(folder, plane.admin, tools=("kubectl", "helm")) as shell:
            yield shell


def test_these_are_all_pages_that_need_a_control_plane():
    pages = {page.stem for page in PAGES if any(block.needs == "control plane" for block in blocks_of(page))}

    assert pages == {"README", "install", "upgrade", "replace-volcano", "rules", "share-a-cluster"}


def test_install_upgrade_and_uninstall_and_then_replace_volcano(shell):
    shell.play(README, "control plane")
    for block in [block for block in blocks_of(ROOT / "docs/operate/rules.md") if block.needs == "control plane"]:
        for command in block.commands:
            shell.run(command.replace(" --wait", " --no-hooks"))
    shell.run("helm uninstall vcsched -n volcano-system")
    shell.play(TASKS / "share-a-cluster.md", "control plane")
    shell.run("vcsched team remove vision && kubectl delete queue vision")  # other pages create it
    shell.run("helm uninstall vcsched -n volcano-system")

    # Helm and kustomize are alternatives, so each gets the cluster without the other's objects.
    blocks = [block for name in ("install.md", "upgrade.md") for block in blocks_of(TASKS / name)]
    commands = [each for block in blocks if block.needs == "control plane" for each in block.commands]
    for command in sorted(commands, key=lambda command: not command.startswith("helm")):
        shell.run(command.replace(" --wait", " --no-hooks"))  # without kubelets, no pod starts
    shell.run("kubectl delete --ignore-not-found -k deploy/controllers && kubectl delete -k deploy/admission")
    shell.run("kubectl delete -k deploy/admission/teams/mutations")

    shell.run(ESTABLISHED)
    shown = [block.text for page in PAGES for block in blocks_of(page) if block.text.startswith("apiVersion")]
    (shell.folder / "shown.yaml").write_text("---\n".join(shown))
    shell.run("kubectl create namespace team-a && kubectl create serviceaccount default; kubectl delete job train")
    shell.run("kubectl create --dry-run=server --validate=strict -f shown.yaml")

    stand_in_for_volcano(shell.folder / "volcano-sh/volcano")
    shell.run("helm install volcano volcano-sh/volcano -n volcano-system")
    shell.play(TASKS / "replace-volcano.md", "control plane")
    shell.run("kubectl -n volcano-system get deployment volcano-scheduler -o yaml", "registry.example.com/vcsched:")


def stand_in_for_volcano(folder):
    """Write a chart with Volcano's scheduler objects and the values that the manual uses."""
    shutil.rmtree(folder, ignore_errors=True)
    (folder / "templates").mkdir(parents=True)
    (folder / "Chart.yaml").write_text("{apiVersion: v2, name: volcano, version: 1.15.0}")
    image = {
        "image_registry": "example.com",
        "scheduler_image_name": "vc-scheduler",
        "scheduler_image_tag_version": "v1",
    }
    (folder / "values.yaml").write_text(yaml.safe_dump({"basic": image, "custom": {"scheduler_enable": True}}))
    samples = list(yaml.safe_load_all((ROOT / "tests/cli/migrate/volcano.yaml").read_text()))
    deployment, configuration = (next(obj for obj in samples if obj["kind"] == k) for k in ("Deployment", "ConfigMap"))
    deployment["spec"]["replicas"] = 1
    deployment["spec"]["template"]["spec"]["containers"][0]["image"] = "{}/{}:{}".format(
        *(f"{{{{ .Values.basic.{name} }}}}" for name in image)
    )
    for obj in (deployment, configuration):
        obj["metadata"]["namespace"] = "volcano-system"
    objects = yaml.safe_dump_all([deployment, configuration], width=1000)
    (folder / "templates/scheduler.yaml").write_text(
        f"{{{{ if .Values.custom.scheduler_enable }}}}\n{objects}{{{{ end }}}}"
    )
