"""One cluster with the scheduler, the controllers and the history. Each test is a `team` with a new namespace."""

import itertools
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing
from pathlib import Path

import pytest
import yaml

from tests.docs.blocks import blocks_of
from tests.docs.generated import ROOT
from tests.support.controlplane.kubectl import kubectl
from tests.support.deploy.chart_parts import container
from tests.support.deploy.rendering import chart
from tests.support.e2e.api import Obj
from tests.support.e2e.cluster import SYSTEM
from tests.support.history.process import History
from tests.system.operators import manifests as m
from tests.system.operators.environment import Environment, environment
from tests.system.operators.launchers.clients import programs
from tests.system.operators.user import User
from vcsched.kube import keys

PAGE = ROOT / "docs/tasks/launchers.md"
QUEUE = "vision"
_namespaces = itertools.count(1)


def apply(cluster: Environment, folder: Path, objects: list[Obj]) -> None:
    (file := folder / "objects.yaml").write_text(yaml.safe_dump_all(objects))
    kubectl(cluster.plane.admin, "apply", "-f", str(file))


class Team(User):
    """A namespace whose account `ann` has the chart's grant. `applied` and `request` act as the administrator."""

    def __init__(self, cluster: Environment, history: History, folder: Path) -> None:
        super().__init__(cluster, f"team-{next(_namespaces)}")
        self._history, self._folder, self._processes = history, folder, ExitStack()
        subjects = [{"kind": "ServiceAccount", "name": "ann", "namespace": self.namespace}]
        objects = chart(user_access={"grants": [{"namespace": self.namespace, "subjects": subjects}]})
        names = "ClusterRole/vcsched-user", "RoleBinding/vcsched-user"
        apply(cluster, folder, [obj for name, obj in objects.items() if name in names or name.endswith("-abort")])
        kubectl(cluster.plane.admin, "create", "serviceaccount", "ann", "-n", self.namespace)
        self.granted = cluster.plane.service_account_kubeconfig(self.namespace, "ann")

    def start(self, client: str, program: str, *arguments: str, kubeconfig: Path) -> subprocess.Popen[str]:
        """Start a program of a launcher. It knows no other cluster, no Docker and no settings of this machine."""
        home = str(self._folder)
        env = {"PATH": os.defpath, "HOME": home, "KUBECONFIG": str(kubeconfig), "DOCKER_HOST": f"unix://{home}/none"}
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        process = subprocess.Popen([programs(client) / program, *arguments], env=env, cwd=home, text=True, **pipes)
        self._processes.enter_context(process)
        self._processes.callback(process.kill)
        return process

    def vcjobs(self) -> list[Obj]:
        """Return the vcjobs that the controller has seen."""
        return [job for job in self.list("batch.volcano.sh/v1alpha1", "Job") if "status" in job]

    def recorded(self) -> list[tuple[str, str, str]]:
        """Return the state, queue and user of each job in the history."""
        jobs = json.loads(self._history.post("jobs")[1])["jobs"]
        return sorted((j["state"], j["queue"], j.get("user", "")) for j in jobs if j["namespace"] == self.namespace)

    def close(self) -> None:
        self._processes.close()
        self.applied += self.vcjobs() + self.pods()
        super().close()


def settings(heading: str, name: str) -> Obj:
    """Return a variable of the code block in a section of the manual's page."""
    (block,) = blocks_of(PAGE, heading)
    exec(block.text, variables := {})
    return variables[name]


@pytest.fixture(scope="package")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Iterator[tuple[Environment, History]]:
    folder, objects, name = tmp_path_factory.mktemp("launchers"), chart(), "vcsched-history"
    with environment(folder, {}) as cluster:
        roles = [objects[f"{kind}/{name}"] for kind in ("ServiceAccount", "ClusterRole", "ClusterRoleBinding")]
        apply(cluster, folder, [*roles, m.manifest(keys.SCHEDULING_API, "Queue", QUEUE)])
        cluster.start_scheduler()
        flags = [each for each in container(objects[f"Deployment/{name}"])["args"] if not each.startswith("--reader")]
        kubeconfig = cluster.plane.service_account_kubeconfig(SYSTEM, name)
        with closing(History(kubeconfig, folder, f"sqlite:///{folder}/history.db", *flags)) as history:
            history.start()
            yield cluster, history


@pytest.fixture
def team(installed: tuple[Environment, History], tmp_path: Path) -> Iterator[Team]:
    with closing(Team(*installed, tmp_path)) as team:
        yield team
