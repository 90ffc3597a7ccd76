"""A whole cluster for tests with operators: control plane, built-in controllers, operators, nodes and vcsched.

with environment(folder, {"jobset": {}, "kueue": {}}) as worker:
    worker.start_scheduler()
"""

from collections.abc import Iterator, Mapping
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.support.controlplane.beside import controllers
from tests.support.controlplane.kubectl import install
from tests.support.controlplane.launch import ControlPlane
from tests.support.e2e import controllers as process
from tests.support.e2e.accounts import OUR_ACCOUNT
from tests.support.e2e.api import Api, Obj
from tests.support.e2e.cluster import SYSTEM
from tests.support.e2e.daemon import CONFIGURATION, Daemon
from tests.support.e2e.installation import Installation
from tests.support.e2e.kubelet import Kubelet
from tests.system.operators.launch import Operator, operators
from vcsched.simulator.world import World

BUILT_IN = [f"{name}-controller" for name in ("job", "statefulset", "deployment", "replicaset", "garbage-collector")]
RELOADED = "a new configuration is in force"


@dataclass(slots=True)
class Environment:
    """The running parts of one cluster. vcsched's CRDs and roles are installed; `start_scheduler` runs it."""

    plane: ControlPlane
    api: Api
    kubelet: Kubelet
    operators: dict[str, Operator]
    installation: Installation
    scheduler: Daemon | None = None
    configuration: str = CONFIGURATION
    scheduler_flags: tuple[str, ...] = ()

    def start_scheduler(self) -> None:
        """Start vcsched as the chart does. A scheduler that runs already is replaced; the controllers run on."""
        if self.scheduler is not None:
            self.scheduler.terminate()
        self.scheduler = self.installation.start(*self.scheduler_flags, configuration=self.configuration)
        self.scheduler.wait_until("/jobs")

    def configure(self, configuration: str) -> None:
        """Give the scheduler another scheduler.conf, and wait until it is in force."""
        if configuration != self.configuration:
            reloads = self.scheduler.log.count(RELOADED)
            self.scheduler.configure(configuration)
            self.configuration = configuration
            process.wait(lambda: self.scheduler.log.count(RELOADED) > reloads)


def add_nodes(world: World) -> list[Obj]:
    """Add n0 to n3 with 8 CPUs and 2 GPUs each. The label `rack` is r0 on the first two and r1 on the others."""
    size = {"cpu": 8, "memory": "64Gi", "resources": {"nvidia.com/gpu": 2}}
    return [world.node(f"n{n}", labels={"rack": f"r{n // 2}"}, **size) for n in range(4)]


@contextmanager
def environment(
    folder: Path, settings: Mapping[str, Obj], *server_flags: str, has_nodes: bool = True, has_quotas: bool = False
) -> Iterator[Environment]:
    """Run a cluster with the operators that `settings` names (see `launch.Operator`). Logs go to `folder`."""
    with ExitStack() as stack:
        plane = stack.enter_context(ControlPlane(folder, flags=server_flags))
        install(plane.admin)
        controllers_kubeconfig = process.install(plane)
        # The chart's Deployments would get pods here. The processes of `Installation` stand for them.
        plane.request("DELETE", f"/apis/apps/v1/namespaces/{SYSTEM}/deployments")
        running = stack.enter_context(operators(plane, settings))
        # After the CRDs, because the garbage collector looks for new kinds only twice a minute.
        stack.enter_context(controllers(folder, plane.admin, BUILT_IN + ["resourcequota-controller"] * has_quotas))
        api = stack.enter_context(closing(Api(plane.admin)))
        kubelet = Kubelet(api)
        stack.callback(kubelet.stop)
        if has_nodes:
            api.create(add_nodes(World()))
        installation = Installation(plane.service_account_kubeconfig(SYSTEM, OUR_ACCOUNT), controllers_kubeconfig)
        yield Environment(plane, api, kubelet, running, stack.enter_context(closing(installation)))
