"""The YAML examples, submitted to the embedded API server and scheduled by the daemon as their comments say."""

from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest

from tests.support.e2e.api import Api
from tests.support.e2e.installation import as_installed
from tests.support.polling import eventually
from vcsched.cli.simulate import read
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

FOLDER = Path(__file__).parents[2] / "examples"

Submit = Callable[[str], Api]


@pytest.fixture
def submit(tmp_path: Path) -> Iterator[Submit]:
    """Submits an example to a cluster of 12 cpu with a scheduler."""
    world = World()
    world.nodes(3, cpu=4)
    with ApiServer(world.objects(), Settings(pace=Pace(start_s=0.0, stop_s=0.0))) as server:
        kubeconfig = server.write_kubeconfig(tmp_path / "kubeconfig")
        with as_installed(kubeconfig), closing(Api(kubeconfig)) as api:

            def submit(name: str) -> Api:
                server.load(read(FOLDER / name))
                return api

            yield submit


def running(api: Api, prefix: str) -> int:
    """How many pods whose names begin so have a node."""
    pods: list[dict[str, Any]] = api.list("Pod")
    return sum(1 for pod in pods if pod["metadata"]["name"].startswith(prefix) and pod["spec"].get("nodeName"))


@pytest.mark.parametrize("name", ["gang.yaml", "job.yaml"])
def test_a_gang_starts(submit: Submit, name: str) -> None:
    api = submit(name)

    eventually(lambda: running(api, "train-"), 3)


def test_two_queues_share_by_weight(submit: Submit) -> None:
    api = submit("two-queues.yaml")

    eventually(lambda: (running(api, "sweep-"), running(api, "report-")), (8, 4))


def test_a_queue_at_its_limit_lets_one_gang_in_and_tells_the_other_why(submit: Submit) -> None:
    api = submit("limited-queue.yaml")

    def why(gang: str) -> str:
        conditions = api.get("PodGroup", gang, "default").get("status", {}).get("conditions", ())
        return " ".join(each.get("message", "") for each in conditions)

    eventually(lambda: running(api, "fits-"), 3)
    eventually(lambda: "may use cpu 4 (3 taken); this gang needs 5" in why("waits"))
    assert running(api, "waits-") == 0


def test_a_gang_gets_its_devices(submit: Submit) -> None:
    api = submit("devices.yaml")
    eventually(lambda: running(api, "train-on-gpus") == 2)
    claims = api.list("ResourceClaim")
    assert len({r["device"] for claim in claims for r in claim["status"]["allocation"]["devices"]["results"]}) == 4


def test_every_example_is_in_the_list_and_has_a_test() -> None:
    listed = (FOLDER / "README.md").read_text()
    files = [path.name for path in FOLDER.rglob("*.*") if path.suffix in (".yaml", ".py")]

    assert [name for name in files if f"{name})" not in listed] == []
    assert {name for name in files if name.endswith(".yaml")} == {
        "gang.yaml", "job.yaml", "two-queues.yaml", "limited-queue.yaml", "numa.yaml", "devices.yaml",
        "vcjob.yaml",  # in tests/system/e2e/controllers
        "pytorch.yaml", "ray.yaml", "spark.yaml", "mpi.yaml", "argo.yaml", "serving.yaml",  # in system/e2e/embedded
    }  # fmt: skip
