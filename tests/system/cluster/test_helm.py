"""From an empty cluster to a finished PyTorch-style vcjob with one `helm install`; then upgrade and uninstall."""

import pytest
import yaml

from tests.system.cluster.helm import DEPLOYMENTS, helm, install, phase, trains, vcjob
from tests.system.cluster.kubectl import (
    IMAGE,
    ROOT,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    get,
    kubectl,
    leader,
    live,
    name_of,
    rolled_out,
    run,
    wait,
)


@pytest.fixture(autouse=True)
def _uninstalled(empty_cluster):
    yield
    helm("uninstall", "vcsched", "--ignore-not-found")


def test_install_train_upgrade_and_uninstall():
    def pods_of_long():
        pods = live("volcano.sh/job-name=long")
        return {pod["metadata"]["uid"] for pod in pods if pod["status"]["phase"] == "Running"}

    install()
    trains("first")
    assert get("queue", "default")["status"]["state"] == "Open"
    with pytest.raises(AssertionError, match="ValidatingAdmissionPolicy"):
        kubectl("delete", "queue", "default")
    apply(vcjob("long", container()))
    wait(lambda: len(pods_of_long()) == 3)
    before, old_leader = pods_of_long(), leader()

    changes = "custom.scheduler_log_level=4,custom.webhook_enable=true"
    helm("upgrade", "vcsched", ROOT / "deploy" / "chart", "--reuse-values", "--set", changes, "--wait", "--timeout=5m")
    rolled_out(*DEPLOYMENTS)
    assert leader() != old_leader
    trains("second")
    lost = vcjob("lost", container())
    lost["spec"]["queue"] = "missing"
    with pytest.raises(AssertionError, match=r"admission webhook .* denied"):
        apply(lost)
    assert pods_of_long() == before
    ours = live("app.kubernetes.io/name=vcsched", SYSTEM)
    assert [pod["status"]["containerStatuses"][0]["restartCount"] for pod in ours] == [0] * 5

    helm("uninstall", "vcsched", "--wait")
    wait(lambda: not get("pods", namespace=SYSTEM))
    assert pods_of_long() == before
    assert {name_of(job) for job in get("vcjob")} == {"first", "second", "long"}
    assert get("clusterroles,validatingadmissionpolicies", "-l", "app.kubernetes.io/name=vcsched") == []

    install()  # a new release finds the CRDs and the running job again
    trains("third")
    assert pods_of_long() == before


def test_the_files_of_migrate_install_and_its_queues_are_admitted(tmp_path):
    run(VCSCHED, "migrate", "-f", ROOT / "tests" / "cli" / "migrate" / "kueue.yaml", "--out", tmp_path)
    replicas = "custom.scheduler_replicas=1,custom.controller_replicas=1"
    install("-f", tmp_path / "values.yaml", "--set", f"custom.webhook_enable=true,{replicas}")

    wait(lambda: kubectl("apply", "-f", tmp_path / "queues.yaml", ok=False).count("\n") == 4)
    job = vcjob("migrated", container("pass"))
    job["spec"]["queue"] = "vision"
    apply(job)

    wait(lambda: phase("migrated") == "Completed")


def test_a_swap_waits_for_volcano_s_scheduler_to_stop_and_leaves_its_crds():
    def rendered():
        return helm(
            "install", "swap", ROOT / "deploy" / "chart", "--set=custom.controller_enable=false", "--dry-run=server"
        )

    kubectl("apply", "-k", ROOT / "deploy" / "first")  # CRDs that this release does not own
    samples = yaml.safe_load_all((ROOT / "tests" / "cli" / "migrate" / "volcano.yaml").read_text())
    volcano = next(obj for obj in samples if obj["kind"] == "Deployment")
    volcano["metadata"]["namespace"], volcano["spec"]["replicas"] = SYSTEM, 1
    kubectl("apply", "-f", "-", given=yaml.safe_dump(volcano), namespace=SYSTEM)

    with pytest.raises(AssertionError, match="volcano-scheduler schedules without a lease"):
        rendered()
    kubectl("scale", "deployment/volcano-scheduler", "--replicas=0", namespace=SYSTEM)

    manifests = rendered()
    assert "swap-scheduler" in manifests
    assert "CustomResourceDefinition" not in manifests


def test_the_scheduler_creates_only_request_pods_and_they_go_with_it():
    def owners():
        return [pod["metadata"]["ownerReferences"][0]["name"] for pod in live("vcsched.io/node-request", SYSTEM)]

    install("--set", "custom.scheduler_node_autoscaling=true")
    job = vcjob("staged", container(slots=8))
    job["spec"]["tasks"][1]["dependsOn"] = {"name": ["master"]}
    apply(job)
    wait(lambda: owners() == [leader()] * 2)

    pod = live("vcsched.io/node-request", SYSTEM)[0] | {"metadata": {"name": "other"}}
    pod["spec"]["containers"][0]["image"] = IMAGE
    as_scheduler = f"--as=system:serviceaccount:{SYSTEM}:vcsched-scheduler"
    with pytest.raises(AssertionError, match="may create only request pods"):
        kubectl("create", "-f", "-", as_scheduler, namespace=SYSTEM, given=yaml.safe_dump(pod))

    kubectl("delete", "pod", leader(), namespace=SYSTEM)
    wait(lambda: owners() == [leader()] * 2)
    helm("uninstall", "vcsched")
    wait(lambda: not owners())
    kubectl("delete", "vcjob", "staged")
