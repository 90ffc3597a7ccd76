"""kubectl and helm as functions, on the cluster of $KUBECONFIG, and the workloads that the tests submit."""

import contextlib
import json
import os
import re
import subprocess
import sys
import time
from pathlib import Path

ROOT = Path(__file__).parents[3]
IMAGE = os.environ.get("VCSCHED_TEST_IMAGE", "")
VCSCHED = str(Path(sys.executable).with_name("vcsched"))
SYSTEM, JOBS, OTHER = "volcano-system", "vcsched-test", "vcsched-test-other"
SLOT = "vcsched.io/test-slot"
"""An extended resource, of which one node gets 8: the cluster is full when the tests say so, whatever its size."""

SLEEP = "import signal, sys, time; signal.signal(signal.SIGTERM, lambda *_: sys.exit(143)); time.sleep(3600)"


def run(*command, given=None, ok=True):
    done = subprocess.run([str(word) for word in command], input=given, capture_output=True, text=True, check=False)
    assert done.returncode == 0 or not ok, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def kubectl(*arguments, namespace=JOBS, **options):
    return run("kubectl", "-n", namespace, *arguments, **options)


def get(*arguments, namespace=JOBS):
    """One object, or the items of a list."""
    found = json.loads(kubectl("get", "-o", "json", *arguments, namespace=namespace))
    return found.get("items", found)


def apply(*objects):
    kubectl("apply", "-f", "-", given=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


def wait(condition, timeout_s=240):
    """The first true result of `condition`."""
    give_up = time.monotonic() + timeout_s
    while not (result := condition()):
        assert time.monotonic() < give_up, f"not within {timeout_s} s"
        time.sleep(1)
    return result


def name_of(obj):
    return obj["metadata"]["name"]


def has(obj, condition):
    return any((each["type"], each["status"]) == (condition, "True") for each in obj["status"].get("conditions", ()))


def live(selector, namespace=JOBS):
    """The pods of a label selector that are not being deleted."""
    return [
        pod for pod in get("pods", "-l", selector, namespace=namespace) if "deletionTimestamp" not in pod["metadata"]
    ]


def running(job):
    return [pod for pod in live(f"job-name={job}") if pod["status"]["phase"] == "Running"]


def schedulers():
    return live("app.kubernetes.io/component=scheduler", SYSTEM)


def leader():
    """The name of the Ready pod that holds the lease; waits for one."""

    def ready_holder():
        holder = get("lease", "volcano", namespace=SYSTEM)["spec"].get("holderIdentity", "").partition("_")[0]
        ready = holder in [name_of(pod) for pod in schedulers() if has(pod, "Ready")]
        return ready and "all initial lists were processed" in log(holder) and holder

    return wait(ready_holder)


def log(pod):
    return kubectl("logs", pod, namespace=SYSTEM, ok=False)


def rolled_out(*deployments):
    for name in deployments:
        kubectl("rollout", "status", f"deployment/{name}", "--timeout=300s", namespace=SYSTEM)


@contextlib.contextmanager
def forwarded(*command):
    """Runs a command whose first line has a local address, and gives that as a URL."""
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as process:
        try:
            yield "http://" + re.search(r"127\.0\.0\.1:\d+", process.stdout.readline())[0]
        finally:
            process.terminate()


def explain(*arguments):
    with forwarded("kubectl", "-n", SYSTEM, "port-forward", f"pod/{leader()}", ":11251") as url:
        return run(VCSCHED, "explain", "-n", JOBS, "--daemon", url, *arguments, ok=False)


def container(program=SLEEP, slots=0):
    limits = {SLOT: slots} if slots else {}
    return {"name": "work", "image": IMAGE, "command": ["python", "-uc", program], "resources": {"limits": limits}}
