"""A cluster with the real Karpenter, one fixed CPU node, and vcsched as the chart renders it."""

import json
import subprocess
from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path

import yaml

from tests.support.controlplane.beside import controllers
from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.support.deploy.rendering import chart
from tests.support.e2e.api import Api, Obj
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet
from tests.system.operators import build
from tests.system.operators.environment import BUILT_IN, Environment
from tests.system.operators.karpenter import manifests as k
from tests.system.operators.karpenter.cloud import Cloud
from tests.system.operators.karpenter.machines import Machines
from tests.system.operators.manifests import manifest

POD_FLAGS = ("--scheduler-conf=", "--page-address=", "--history-")
"""The scheduler's flags that name paths and addresses of a pod."""


class _ControlPlane(ControlPlane):
    """A control plane with all default admission plugins: new nodes get `not-ready`, and pods get a token."""

    def _apiserver_flags(self) -> list[str]:
        return [flag for flag in super()._apiserver_flags() if not flag.startswith("--disable-admission-plugins=")]


@contextmanager
def cloud(
    folder: Path, pools: Sequence[Obj], custom: Obj, *, flags: Sequence[str] = (), reserve_after: str = ""
) -> Iterator[Cloud]:
    """Run a cluster with these NodePools; without any, Karpenter is not installed. Logs go to `folder`.

    `custom` has chart values, `flags` further flags of the scheduler, and `reserve_after` is `after` of `reservation`.
    """
    rendered = chart("--no-hooks", custom=custom)
    with ExitStack() as stack:
        plane = stack.enter_context(_ControlPlane(folder))
        _create(plane, [manifest("v1", "Namespace", SYSTEM), k.spark_crd()])
        _create(plane, (obj for obj in rendered.values() if obj["kind"] != "Deployment"))
        wait_for_crds(plane.admin)
        if pools:
            stack.enter_context(_karpenter(plane, pools))
        stack.enter_context(controllers(folder, plane.admin, [*BUILT_IN, "serviceaccount-controller"]))
        api = stack.enter_context(closing(Api(plane.admin)))
        kubelet, machines = Kubelet(api), Machines(api)
        stack.callback(kubelet.stop)
        api.create([k.fixed_node("system", "cpu")])

        accounts = [plane.service_account_kubeconfig(SYSTEM, f"vcsched-{n}") for n in ("scheduler", "controllers")]
        running = Environment(plane, api, kubelet, {}, stack.enter_context(closing(Installation(*accounts))))
        (container,) = rendered["Deployment/vcsched-scheduler"]["spec"]["template"]["spec"]["containers"]
        running.scheduler_flags = (*(flag for flag in container["args"] if not flag.startswith(POD_FLAGS)), *flags)
        running.configuration = _configuration(rendered, reserve_after)
        running.start_scheduler()
        stack.callback(lambda: (folder / "scheduler.log").write_text(running.scheduler.log))
        yield Cloud(running, machines)


def _configuration(rendered: Obj, reserve_after: str) -> str:
    configuration = yaml.safe_load(rendered["ConfigMap/vcsched-scheduler-configmap"]["data"]["volcano-scheduler.conf"])
    if reserve_after:
        plugins = {plugin["name"]: plugin for tier in configuration["tiers"] for plugin in tier["plugins"]}
        plugins["reservation"]["arguments"] = {"after": reserve_after}
    return yaml.safe_dump(configuration)


@contextmanager
def _karpenter(plane: ControlPlane, pools: Sequence[Obj]) -> Iterator[None]:
    """Install Karpenter and run it as the admin; enter once all pools are ready."""
    _create(plane, build.manifests("karpenter"))
    wait_for_crds(plane.admin)
    _create(plane, [k.NODE_CLASS, *pools])
    types, log = plane.folder / "instance-types.json", plane.folder / "karpenter.log"
    types.write_text(json.dumps(k.instance_types()))
    with ExitStack() as stack:
        metrics, health = ports_of([stack.enter_context(each) for each in reserve_ports(2)])
        command = [
            build.program("karpenter"),
            "--disable-leader-election",
            "--disable-cluster-state-observability",
            "--batch-max-duration=3s",
            f"--metrics-port={metrics}",
            f"--health-probe-port={health}",
            f"--instance-types-file-path={types}",
        ]
        with log.open("wb") as output:
            process = subprocess.Popen(command, env={"KUBECONFIG": str(plane.admin)}, stdout=output, stderr=output)
        stack.enter_context(process)
        stack.callback(process.kill)

        def ready_pools() -> int:
            assert process.poll() is None, f"Karpenter has ended:\n{log.read_text()[-4000:]}"
            stored = plane.request("GET", "/apis/karpenter.sh/v1/nodepools")["items"]
            conditions = [each for pool in stored for each in pool.get("status", {}).get("conditions", [])]
            return sum(each["type"] == "Ready" and each["status"] == "True" for each in conditions)

        wait(ready_pools, len(pools))
        yield
        assert process.poll() is None, f"Karpenter has ended:\n{log.read_text()[-4000:]}"


def _create(plane: ControlPlane, objects: Iterable[Obj]) -> None:
    file = plane.folder / "objects.json"
    file.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": list(objects)}))
    kubectl(plane.admin, "create", "--validate=false", "-f", str(file))
