"""A user with granted rights, and GPUs and data for the user's jobs."""

import json
import subprocess
from contextlib import contextmanager

import pytest

from tests.system.cluster.helm import helm, install
from tests.system.cluster.kubectl import (
    IMAGE,
    JOBS,
    VCSCHED,
    apply,
    get,
    kubectl,
    leader,
    name_of,
)

GPU = "test.vcsched.io/gpu"
POD = f"--image {IMAGE} --cpu 10m --gpu-resource {GPU}"
TRAIN = """
import os, signal, sys, time
signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
print(os.getcwd(), os.path.ismount("."), os.environ["WORD"], open("/keys/WORD").read())
while not os.path.exists("/dev/shm/done"):
    time.sleep(0.2)
print("no newline", end="")
"""


class User:
    def __init__(self, kubeconfig):
        self.command = [VCSCHED, f"--kubeconfig={kubeconfig}"]

    def run(self, line, *more, given=""):
        return subprocess.run([*self.command, *line.split(), *more], input=given, capture_output=True, text=True)

    def start(self, out, line, *more, stdin=subprocess.DEVNULL):
        with out.open("w") as file:
            return subprocess.Popen([*self.command, *line.split(), *more], stdin=stdin, stdout=file, stderr=file)


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig") as made:
        yield made


@contextmanager
def granted(path, *flags, gpus=1, **release):
    """Install the chart, and yield a user whose kubeconfig is at `path`. Two nodes have `gpus` GPUs each."""

    def offer(count):
        for node in [node for node in get("nodes") if not node["spec"].get("taints")][:2]:
            offer_gpus(name_of(node), count)

    offer(str(gpus))
    grant = {"namespace": JOBS, "subjects": [{"kind": "ServiceAccount", "name": "user", "namespace": JOBS}]}
    flags = "--set-json", f"user_access.grants={json.dumps([grant])}", "--set=custom.controller_replicas=1", *flags
    install(*flags, **release)
    leader()
    kubectl("create", "serviceaccount", "user")
    config = json.loads(kubectl("config", "view", "--minify", "--flatten", "-o", "json"))
    config["users"][0]["user"] = {"token": kubectl("create", "token", "user").strip()}
    config["contexts"][0]["context"]["namespace"] = JOBS
    path.write_text(json.dumps(config))
    yield User(path)
    helm("uninstall", "vcsched")
    kubectl("delete", "pv", JOBS, "--ignore-not-found", "--wait=false")
    offer(None)


def offer_gpus(node, count):
    patch = json.dumps({"status": {"capacity": {GPU: count}, "allocatable": {GPU: count}}})
    kubectl("patch", "node", node, "--subresource=status", "--type=merge", "-p", patch)


def prepare_data():
    """Create what `TRAIN` reads, and return the options of `submit` for it."""
    both, size = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}, {"storage": "1Mi"}
    volume = both | {"capacity": size, "hostPath": {"path": "/tmp"}}
    claim = both | {"resources": {"requests": size}, "volumeName": JOBS}
    for kind, spec in ("PersistentVolume", volume), ("PersistentVolumeClaim", claim):
        apply({"apiVersion": "v1", "kind": kind, "metadata": {"name": JOBS}, "spec": spec})
    kubectl("create", "secret", "generic", "words", "--from-literal=WORD=hello")
    return f"--volume {JOBS}:/data:ro --workdir /data --secret words --secret words:/keys"
