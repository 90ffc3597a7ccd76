"""The chart's hooks, with Helm on a real API server. The test plays the kubelet of the hooks' pods."""

import json
import re
import ssl
import subprocess
import sys
import urllib.error
from contextlib import ExitStack
from pathlib import Path

import pytest

from tests.support.controlplane.launch import ControlPlane
from tests.support.deploy.rendering import CHART, DEPLOY
from tests.support.e2e.controllers import wait
from tests.support.programs import program
from tests.support.secure import SERVING
from tests.support.stub_server import serving

pytestmark = pytest.mark.controlplane

NAME = "hooks"  # of the release and its namespace
PODS = f"/api/v1/namespaces/{NAME}/pods"
CONFIGURATION = (DEPLOY / "volcano-scheduler.conf").read_text()


class Release:
    """Runs Helm for one release. `stack` ends what it starts."""

    def __init__(self, plane, folder, stack):
        self.plane, self.folder, self._stack = plane, folder, stack

    def helm(self, *arguments):
        command = [program("helm"), *arguments, "-n", NAME, f"--kubeconfig={self.plane.admin}"]
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        process = self._stack.enter_context(subprocess.Popen(command, env={"HOME": str(self.folder)}, **options))
        self._stack.callback(process.kill)
        return process

    def apply(self, **custom):
        """Begin to install or upgrade."""
        custom |= {"admission_enable": False}
        return self.helm(
            "upgrade", "--install", NAME, CHART, "--create-namespace", f"--set-json=custom={json.dumps(custom)}"
        )

    def hook(self, name, helm):
        """Wait for a hook's pod, and return it."""

        def found():
            assert helm.poll() is None, helm.stdout.read()
            return self.plane.request("GET", f"{PODS}?fieldSelector=metadata.name={NAME}-{name}")["items"]

        return wait(found)[0]

    def pass_image_check(self, prefix, helm):
        """Run the hook that every upgrade begins with."""
        pod = self.hook(f"check-{prefix}-image", helm)
        (container,) = pod["spec"]["containers"]
        self.run(pod, [*container["command"], *container["args"]])

    def run(self, pod, command):
        """Run a command in place of the pod's container, and report its end and its log."""
        command = [Path(sys.executable).with_name(command[0]), *command[1:]]
        done = subprocess.run(command, cwd=self.folder, capture_output=True)
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        (self.folder / "kubelet.pem").write_text(SERVING.pem + SERVING.key_pem)
        tls.load_cert_chain(self.folder / "kubelet.pem")
        url = self._stack.enter_context(serving(lambda *_: done.stdout + done.stderr, tls))
        status = {
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": int(url.rpartition(":")[2])}},
        }
        name, node = pod["metadata"]["name"], pod["metadata"]["uid"]
        self.plane.request("POST", "/api/v1/nodes", {"metadata": {"name": node}, "status": status})
        self._stack.callback(self.plane.request, "DELETE", f"/api/v1/nodes/{node}")
        self.plane.request("POST", f"{PODS}/{name}/binding", {"metadata": {"name": name}, "target": {"name": node}})
        ended = self.plane.request("GET", f"{PODS}/{name}")
        ended["status"]["phase"] = "Failed" if done.returncode else "Succeeded"
        self.plane.request("PUT", f"{PODS}/{name}/status", ended)


@pytest.fixture(scope="module")
def plane(tmp_path_factory):
    # With this flag, a call to a Service without endpoints fails at once, and is not sent to its cluster IP.
    with ControlPlane(tmp_path_factory.mktemp("controlplane"), flags=("--enable-aggregator-routing",)) as plane:
        yield plane


@pytest.fixture
def release(plane, tmp_path):
    with ExitStack() as stack:
        yield Release(plane, tmp_path, stack)


def succeeds(helm):
    said, _ = helm.communicate()
    assert helm.returncode == 0, said


def test_an_upgrade_with_a_misspelt_plugin_fails_names_it_and_changes_nothing(release, tmp_path):
    alone = {"controller_enable": False, "crds_enable": False}
    succeeds(release.apply(**alone))

    helm = release.apply(**alone, scheduler_config_override=CONFIGURATION.replace("binpack", "binpak"))
    release.pass_image_check("scheduler", helm)
    pod = release.hook("check-conf", helm)
    (tmp_path / "conf").write_text(pod["metadata"]["annotations"]["volcano-scheduler.conf"])
    release.run(pod, [*pod["spec"]["containers"][0]["command"][:-1], tmp_path / "conf"])

    assert re.search(r"unknown plugin \W+binpak", helm.communicate()[0])
    assert helm.returncode == 1
    in_force = release.plane.request("GET", f"/api/v1/namespaces/{NAME}/configmaps/{NAME}-scheduler-configmap")
    assert "binpak" not in json.dumps(in_force)


def test_an_upgrade_with_a_misspelt_switch_names_it_and_goes_on(release, tmp_path):
    alone = {"controller_enable": False, "crds_enable": False}
    succeeds(release.helm("uninstall", NAME, "--ignore-not-found"))
    release.plane.request("DELETE", PODS)  # a failed hook of an earlier upgrade would be taken for the new one
    succeeds(release.apply(**alone))

    misspelt = CONFIGURATION.replace("enablePreemptable", "enablePreemtable")
    helm = release.apply(**alone, scheduler_config_override=misspelt)
    release.pass_image_check("scheduler", helm)
    pod = release.hook("check-conf", helm)
    (tmp_path / "conf").write_text(pod["metadata"]["annotations"]["volcano-scheduler.conf"])
    release.run(pod, [*pod["spec"]["containers"][0]["command"][:-1], tmp_path / "conf"])

    assert "enablePreemtable" in helm.communicate()[0]
    assert helm.returncode == 0


def test_the_webhook_is_required_only_once_it_is_served_and_goes_with_the_release(release):
    def certificate():
        return release.plane.request("GET", f"/api/v1/namespaces/{NAME}/secrets/{NAME}-webhook")["data"]

    def admits():
        queue = {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": NAME}}
        try:
            return bool(release.plane.request("POST", "/apis/scheduling.volcano.sh/v1beta1/queues?dryRun=All", queue))
        except urllib.error.HTTPError as error:
            said = error.read().decode()
            return False if "failed calling webhook" in said else None  # None: the CRD is not yet served

    def policies():
        path = f"/apis/admissionregistration.k8s.io/v1/{{}}webhookconfigurations/{NAME}"
        both = [release.plane.request("GET", path.format(kind)) for kind in ("mutating", "validating")]
        return {webhook["failurePolicy"] for each in both for webhook in each["webhooks"]}

    succeeds(release.helm("uninstall", NAME, "--ignore-not-found"))
    succeeds(release.apply(controller_enable=False, crds_enable=False))
    helm = release.apply(scheduler_enable=False, webhook_enable=True)
    release.pass_image_check("controller", helm)
    pod = release.hook("await-webhook", helm)
    wait(admits)
    assert policies() == {"Ignore"}

    (container,) = pod["spec"]["containers"]
    with serving(dict) as url:
        release.run(pod, [*container["command"], container["args"][0], "127.0.0.1", url.rpartition(":")[2]])
    succeeds(helm)
    wait(admits, False)  # no pod really serves it
    first = certificate()
    helm = release.apply(scheduler_enable=False, webhook_enable=True)
    release.pass_image_check("controller", helm)
    succeeds(helm)
    assert policies() == {"Fail"}
    assert certificate() == first

    succeeds(release.helm("uninstall", NAME))
    wait(admits)
