"""CPUs side by side, from the agent's report to what `vcsched explain` says: the example of `examples/`."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.daemon import CONFIGURATION
from tests.system.e2e.both_stages.survival import SHORT_LEASE
from vcsched.cli.explain import explain
from vcsched.cli.simulate import read
from vcsched.kube.keys import NUMA_CPUS
from vcsched.simulator.cluster import ApiServer

pytestmark = pytest.mark.slow

EXAMPLE = Path(__file__).parents[4] / "examples" / "numa.yaml"
CONF = CONFIGURATION + "  - name: numa-aware\n"


def cpus(cluster: Cluster, pod: str) -> str:
    """The CPUs that stand on a pod, "" before it is bound."""
    return str(cluster.api.get("Pod", pod, "default")["metadata"]["annotations"].get(NUMA_CPUS, ""))


def test_a_pod_waits_for_cpus_of_one_numa_node(server: ApiServer, cluster: Cluster, daemon: StartDaemon) -> None:
    first = daemon(*SHORT_LEASE)
    first.configure(CONF)  # a plugin that comes later follows its objects, too
    cluster.wait(lambda: "a new configuration is in force" in first.log)
    server.load(read(EXAMPLE))

    cluster.wait(lambda: cpus(cluster, "small") == "0-4")

    def told() -> str:
        return CliRunner().invoke(explain, ["pod", "default/solver", "--daemon", first.healthz]).output

    cluster.wait(lambda: "no NUMA node of twin has 8 free CPUs: 1 and 5" in told())

    # the next scheduler knows what the first one chose, though the agent says that all CPUs are free
    first.kill()
    daemon(*SHORT_LEASE, configuration=CONF)
    cluster.api.merge("Numatopology", "twin", {"spec": {"numares": {"cpu": {"allocatable": "0-15"}}}})

    cluster.wait(lambda: cpus(cluster, "solver"))
    assert cpus(cluster, "solver") == "8-15"
