"""Where `helm install` and `helm upgrade` put the history, on a real API server with various StorageClasses."""

import json
import subprocess

import pytest
import yaml

from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import CHART
from tests.support.last_release import last_release
from tests.support.programs import program

pytestmark = pytest.mark.controlplane

NAME, NFS, EBS = "claims", "nfs.csi.k8s.io", "ebs.csi.aws.com"
HISTORY, CLAIM = f"Deployment/{NAME}-history", f"PersistentVolumeClaim/{NAME}-history"
VALUES = "crds_enable=false", "controller_enable=false", "history_enable=true"


class Release:
    def __init__(self, plane, kubectl, folder):
        self._plane, self._kubectl, self._folder = plane, kubectl, folder

    def helm(self, *words):
        command = [program("helm"), *words, "-n", NAME, f"--kubeconfig={self._plane.admin}"]
        return subprocess.run(command, env={"HOME": str(self._folder)}, capture_output=True, text=True)

    def attempt(self, *values, chart=CHART):
        flags = "--install", "--create-namespace", "--reset-then-reuse-values", "--no-hooks", "-o", "json"
        return self.helm("upgrade", NAME, chart, *flags, *(f"--set=custom.{each}" for each in (*VALUES, *values)))

    def apply(self, *values, chart=CHART):
        """Install or upgrade, and return the objects by "Kind/name" and the notes."""
        done = self.attempt(*values, chart=chart)
        assert done.returncode == 0, done.stderr
        release = json.loads(done.stdout)
        objects = filter(None, yaml.load_all(release["manifest"], yaml.CSafeLoader))
        return {f"{obj['kind']}/{obj['metadata']['name']}": obj for obj in objects}, release["info"]["notes"]

    def add_class(self, name, provisioner, is_default=True):
        annotations = {"storageclass.kubernetes.io/is-default-class": str(is_default).lower()}
        body = {"metadata": {"name": name, "annotations": annotations}, "provisioner": provisioner}
        self._plane.request("POST", "/apis/storage.k8s.io/v1/storageclasses", body)

    def claim_uid(self):
        meta = self._plane.request("GET", f"/api/v1/namespaces/{NAME}/persistentvolumeclaims/{NAME}-history")[
            "metadata"
        ]
        return None if "deletionTimestamp" in meta else meta["uid"]


@pytest.fixture
def release(installed, kubectl, tmp_path):
    yield (release := Release(installed, kubectl, tmp_path))
    release.helm("uninstall", NAME, "--ignore-not-found")
    kubectl("delete", "storageclass", "--all")
    for claim in kubectl("-n", NAME, "get", "pvc", "-o", "name").stdout.split():
        kubectl("-n", NAME, "patch", claim, "-p", '{"metadata": {"finalizers": null}}')
        kubectl("-n", NAME, "delete", claim)


@pytest.fixture(scope="module")
def previous(tmp_path_factory):
    return last_release(tmp_path_factory.mktemp("release")) / "deploy/chart"


@pytest.mark.parametrize("default", ["", NFS])
def test_without_a_usable_class_the_install_succeeds_without_a_history_until_one_is_named(release, default):
    release.add_class("disks", EBS, is_default=False)
    release.add_class("files", NFS, is_default=bool(default))

    objects, notes = release.apply()

    assert [name for name in objects if "history" in name] == []
    assert not any("--history-url" in each for each in container(objects[f"Deployment/{NAME}-scheduler"])["args"])
    assert ("custom.history_storage_class" in notes, NFS in notes) == (True, bool(default))
    assert NFS in release.attempt("history_storage_class=files").stderr
    objects, _ = release.apply("history_storage_class=disks")
    assert (HISTORY in objects, objects[CLAIM]["spec"]["storageClassName"]) == (True, "disks")


def test_the_claim_comes_with_a_default_class_and_outlasts_it_and_the_release(release, kubectl):
    release.add_class("usual", EBS)
    assert {HISTORY, CLAIM} <= release.apply()[0].keys()
    uid = release.claim_uid()

    kubectl("delete", "storageclass", "usual")
    assert {HISTORY, CLAIM} <= release.apply()[0].keys()
    release.helm("uninstall", NAME)

    assert release.claim_uid() == uid


def test_an_upgrade_keeps_a_history_on_nfs_and_warns(release, previous):
    release.add_class("files", NFS)
    release.apply("history_volume_enable=true", chart=previous)
    uid = release.claim_uid()

    assert "history_volume_enable" in release.attempt().stderr
    objects, notes = release.apply("history_volume_enable=null")

    assert ({HISTORY, CLAIM} <= objects.keys(), release.claim_uid(), NFS in notes) == (True, uid, True)


@pytest.mark.parametrize("choice", ["history_storage_class=disks", "history_enable=false"])
def test_an_upgrade_erases_a_history_without_a_volume_only_after_a_choice(release, previous, choice):
    release.apply(chart=previous)
    release.add_class("disks", EBS)

    refused = release.attempt()

    assert (refused.returncode, "custom.history_storage_class" in refused.stderr) == (1, True)
    assert (CLAIM in release.apply(choice)[0]) == ("disks" in choice)
