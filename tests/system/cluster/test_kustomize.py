"""The scheduler, installed with kustomize as the README says, under real kubelets and beside kube-scheduler."""

import json
import os
import time
import urllib.request

import pytest
import yaml

from tests.system.cluster.kubectl import (
    IMAGE,
    ROOT,
    SLEEP,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    explain,
    forwarded,
    get,
    has,
    kubectl,
    leader,
    live,
    log,
    name_of,
    rolled_out,
    running,
    schedulers,
    wait,
)

DEPLOYMENT = "vcsched-scheduler"
CONFIGURATION = (ROOT / "deploy" / "volcano-scheduler.conf").read_text()

RING = """
import os, socket, time
index = int(os.environ["JOB_COMPLETION_INDEX"])
server = socket.create_server(("", 7000))
while True:
    try:
        following = socket.create_connection((f"ring-{(index + 1) % 3}.ring", 7000), 5)
        break
    except OSError:
        time.sleep(1)
following.sendall(b"%d" % index)
print("heard from", server.accept()[0].recv(9).decode())
"""


@pytest.fixture(scope="module", autouse=True)
def _installed(empty_cluster, tmp_path_factory):
    folder = tmp_path_factory.mktemp("overlay")
    name, _, tag = IMAGE.rpartition(":")
    small = [{"op": "replace", "path": "/spec/template/spec/containers/0/resources/requests/cpu", "value": "100m"}]
    overlay = {
        "resources": [os.path.relpath(ROOT / "deploy", folder)],
        "images": [{"name": "vcsched", "newName": name, "newTag": tag}],
        "replicas": [{"name": DEPLOYMENT, "count": 2}],
        "patches": [{"target": {"kind": "Deployment"}, "patch": json.dumps(small)}],
    }
    (folder / "kustomization.yaml").write_text(yaml.safe_dump(overlay))
    kubectl("apply", "-k", ROOT / "deploy" / "first")
    kubectl("apply", "-k", folder, namespace=SYSTEM)
    kubectl("create", "priorityclass", "vcsched-test-high", "--value=100")
    rolled_out(DEPLOYMENT)
    yield
    kubectl("delete", "priorityclass", "vcsched-test-high")
    kubectl("delete", "-k", folder, namespace=SYSTEM)


def gang(name, pods, program=SLEEP, slots=0, **pod_spec):
    """The README's Job, with another size and program."""
    job = yaml.safe_load((ROOT / "examples" / "job.yaml").read_text())
    job["metadata"]["name"] = name
    job["spec"] |= {"parallelism": pods, "completions": pods}
    template = job["spec"]["template"]
    template["metadata"]["annotations"]["scheduling.volcano.sh/group-min-member"] = str(pods)
    template["spec"] |= {"containers": [container(program, slots)], **pod_spec}
    return job


def configure(text):
    patch = json.dumps({"data": {"volcano-scheduler.conf": text}})
    kubectl("patch", "configmap", f"{DEPLOYMENT}-configmap", "-p", patch, namespace=SYSTEM)


def reload(text):
    pod = leader()
    before = log(pod).count("a new configuration is in force")
    configure(text)
    wait(lambda: log(pod).count("a new configuration is in force") > before)


def schedules(name):
    apply(gang(name, 2, "pass"))
    wait(lambda: has(get("job.batch", name), "Complete"))


def test_the_pods_of_a_gang_connect_to_each_other():
    job = gang("ring", 3, RING, subdomain="ring")
    job["spec"]["completionMode"] = "Indexed"
    spec = {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": {"job-name": "ring"}}
    apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "ring"}, "spec": spec}, job)

    wait(lambda: has(get("job.batch", "ring"), "Complete"))

    assert sorted(kubectl("logs", "-l", "job-name=ring").splitlines()) == [f"heard from {n}" for n in range(3)]


def test_resources_that_kube_scheduler_gave_away_are_respected():
    apply(gang("theirs", 1, slots=6, schedulerName="default-scheduler"))
    wait(lambda: running("theirs"))

    apply(gang("ours", 3, slots=1))
    wait(lambda: "3 pods created, 0 placed" in (said := explain("job", "ours")) and "test-slot" in said)
    assert [pod for pod in live("job-name=ours") if pod["spec"].get("nodeName")] == []

    kubectl("delete", "job.batch", "theirs")
    wait(lambda: len(running("ours")) == 3)


def test_explain_tells_of_a_missing_image_and_asks_for_no_pod_failure_policy():
    job = gang("careless", 7, containers=[{"name": "a", "image": "localhost/missing:1", "imagePullPolicy": "Never"}])
    del job["spec"]["podFailurePolicy"]
    apply(job)

    wait(lambda: "7 pods not started by the kubelet" in explain("job", "careless"))

    assert "backoffLimit" not in explain("job", "careless")  # our evictions use up no retries


def test_both_dump_signals_work_on_the_leader_and_are_answered_by_the_standby():
    pod = leader()
    (standby,) = {name_of(each) for each in schedulers()} - {pod}

    for target, signal in ((pod, "USR1"), (pod, "USR2"), (standby, "USR1")):
        kubectl("exec", target, "--", "sh", "-c", f"kill -{signal} 1", namespace=SYSTEM)

    wait(lambda: "dumped to /tmp/snapshot-" in log(pod) and "dumped to this log" in log(pod))
    dump = kubectl("exec", pod, "--", "sh", "-c", "cat /tmp/snapshot-*.json", namespace=SYSTEM)
    assert name_of(get("nodes")[0]) in dump
    wait(lambda: "no dump: this replica is a standby" in log(standby))


def test_after_a_reload_a_gang_of_eight_is_preempted_with_its_grace_period_and_survives():
    preempting = CONFIGURATION.replace("allocate,", "allocate, preempt,")
    pod = leader()
    reload(preempting)
    assert leader() == pod
    deaf = "import time; time.sleep(3600)"  # as process 1 it ignores SIGTERM
    apply(gang("low", 8, deaf, slots=1, terminationGracePeriodSeconds=8))
    wait(lambda: len(running("low")) == 8)
    victims = {name_of(each) for each in running("low")}

    began = time.monotonic()
    apply(gang("urgent", 2, slots=4, priorityClassName="vcsched-test-high"))
    wait(lambda: len(running("urgent")) == 2)

    assert time.monotonic() - began >= 8
    events = get("events", "--field-selector=reason=Evict")
    assert {event["involvedObject"]["name"] for event in events} == victims | {"low"}
    assert all("for job urgent" in event["message"] and "podgroup-" not in event["message"] for event in events)
    wait(lambda: len(victims & {name_of(each) for each in get("pods") if each["metadata"].get("finalizers")}) == 0)
    low = get("job.batch", "low")
    assert not low["status"].get("failed")
    assert not has(low, "FailureTarget")
    reload(CONFIGURATION)


def test_a_standby_takes_over_from_a_killed_leader_and_ui_follows():
    def overview(url):
        try:
            with urllib.request.urlopen(f"{url}/api/queues", timeout=30) as reply:
                return json.load(reply)
        except OSError:
            return None

    old = leader()
    with forwarded(VCSCHED, "ui", "--port=0") as url:
        assert overview(url)
        with urllib.request.urlopen(url, timeout=30) as reply:
            assert b"<html" in reply.read()

        kubectl("delete", "pod", old, "--force", "--grace-period=0", namespace=SYSTEM)
        assert leader() != old

        assert overview(url)
    schedules("after-failover")
    rolled_out(DEPLOYMENT)


def test_a_typo_stops_a_rolling_update_before_it_ends_the_leader():
    def termination_messages():
        states = [each["lastState"] for pod in schedulers() for each in pod["status"].get("containerStatuses", ())]
        return [state["terminated"].get("message", "") for state in states if "terminated" in state]

    old = leader()
    configure(CONFIGURATION.replace("allocate", "alocate"))
    kubectl("rollout", "restart", f"deployment/{DEPLOYMENT}", namespace=SYSTEM)

    (message,) = wait(termination_messages)
    assert message.startswith("--scheduler-conf")
    assert "alocate" in message
    wait(lambda: "ConfigurationRefused" in kubectl("describe", "pod", old, namespace=SYSTEM))
    schedules("despite-the-typo")
    assert leader() == old

    configure(CONFIGURATION)
    rolled_out(DEPLOYMENT)
    assert leader() != old
    schedules("after-the-update")
