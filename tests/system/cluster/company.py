"""A tree of queues with a service in it, for tests that try a feature together with those."""

import json
from contextlib import contextmanager

from tests.system.cluster.helm import helm
from tests.system.cluster.kubectl import (
    ROOT,
    SYSTEM,
    VCSCHED,
    apply,
    container,
    get,
    kubectl,
    live,
    name_of,
    run,
    schedulers,
    wait,
)
from tests.system.cluster.users import GPU, offer_gpus


def _serving_node():
    return [name_of(node) for node in get("nodes") if not node["spec"].get("taints")][:2][-1]


def make_tree():
    """Create the queues `training` and `serving`, which share the three GPUs that their parent may use."""
    default = (ROOT / "deploy/volcano-scheduler.conf").read_text()
    conf = default.replace("- name: proportion", "- name: capacity\n    enableHierarchy: true")
    values = json.dumps({"custom": {"scheduler_config_override": conf}})
    helm("upgrade", "vcsched", ROOT / "deploy/chart", "--reset-then-reuse-values", "--values=-", given=values)
    offer_gpus(_serving_node(), "1")  # a limit on a resource that no node offers is refused
    create = VCSCHED, "queue", "create"
    wait(lambda: run(*create, "lab", "--parent=root", f"--capability={GPU}=3", ok=False))  # refused until the reload
    for leaf in "training", "serving":
        run(*create, leaf, "--parent=lab")


@contextmanager
def serving():
    """Yield the running pod of a Deployment in `serving`, which has the only GPU of the second untainted node."""
    node = _serving_node()
    offer_gpus(node, "1")
    labels, work = {"app": "service"}, container() | {"resources": {"limits": {GPU: 1}}}
    template = {
        "metadata": {"labels": labels, "annotations": {"scheduling.volcano.sh/queue-name": "serving"}},
        "spec": {"schedulerName": "volcano", "nodeSelector": {"kubernetes.io/hostname": node}, "containers": [work]},
    }
    spec = {"selector": {"matchLabels": labels}, "template": template}
    apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "service"}, "spec": spec})
    kubectl("rollout", "status", "deployment/service", "--timeout=240s")
    yield live("app=service")[0]
    kubectl("delete", "deployment", "service")
    offer_gpus(node, None)


def restart_schedulers():
    kubectl("delete", "pods", *map(name_of, schedulers()), namespace=SYSTEM)


def run_controllers(replicas: int) -> None:
    kubectl("scale", "deployment/vcsched-controllers", f"--replicas={replicas}", namespace=SYSTEM)
    wait(lambda: len(get("pods", "-l", "app.kubernetes.io/component=controllers", namespace=SYSTEM)) == replicas)


def is_undisturbed(service):
    """Return whether the pod from `serving` is still the Deployment's only one, with the same status."""
    return [(name_of(pod), pod["status"]) for pod in live("app=service")] == [(name_of(service), service["status"])]
