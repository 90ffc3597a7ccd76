"""A real PyTorch training loses one node to a power cut and another to a drain, and has no retries."""

import json
import re
import shutil
from datetime import datetime
from pathlib import Path

import pytest

from tests.system.cluster.kubectl import JOBS, ROOT, get, kubectl, run, running, wait
from tests.system.cluster.own_nodes import NODES, STATE, TORCH, volume
from tests.system.cluster.users import GPU, POD, granted

pytestmark = pytest.mark.skipif(not (STATE and TORCH), reason="needs nodes of its own and TORCH; see README.md here")


def offer_gpu(*nodes):
    patch = json.dumps({"status": {"capacity": {GPU: "1"}, "allocatable": {GPU: "1"}}})
    for node in nodes:
        kubectl("patch", "node", node, "--subresource=status", "--type=merge", "-p", patch)


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    """Two more nodes have the only GPUs. They join after the chart is installed, so none of its pods is on them."""
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig", gpus=0) as made:
        for number in 3, 4:
            run(NODES / "power.sh", STATE, "on", number)
        run(NODES / "load.sh", STATE, Path(STATE).with_name("vcsched.tar"))
        offer_gpu("node3", "node4")
        yield made
        for number in 3, 4:
            run(NODES / "power.sh", STATE, "off", number)
        kubectl("delete", "node", "node3", "node4")
        kubectl("delete", "pv", "torch", "data", "--ignore-not-found", "--wait=false")


def since(obj, condition):
    (found,) = (each for each in obj["status"]["conditions"] if each["type"] == condition)
    return datetime.fromisoformat(found["lastTransitionTime"]).timestamp()


@pytest.mark.timeout(1800)
def test_a_training_outlives_a_dead_node_and_a_drain_with_the_same_weights(user, tmp_path):
    out, torch = tmp_path / "out", Path(TORCH).resolve()
    tmp_path.chmod(0o777)
    shutil.copy(ROOT / "examples/train.py", tmp_path)
    submit = f"submit {POD} --pods 2 --gpus 1 --time 1h -f {volume('torch', torch)}:ro {volume('data', tmp_path)}"
    submit += f" --workdir {tmp_path} -e PATH={torch}/bin:/usr/bin -e OMP_NUM_THREADS=1 -e USER=trainer"
    calm = user.run(f"{submit} --name calm -- torchrun train.py --checkpoint calm.pt")
    assert calm.returncode == 0, calm

    def pods_after_checkpoint(attempt):
        wait(lambda: "saved" in "".join(out.read_text().split("[0] starting")[attempt:]) or train.poll(), 400)
        assert train.poll() is None, out.read_text()
        return running("train")

    train = user.start(out, f"{submit} --name train -- torchrun train.py --pause 0.2")
    dead = pods_after_checkpoint(1)[1]["spec"]["nodeName"]
    offer_gpu("node1")
    run(NODES / "power.sh", STATE, "off", dead.removeprefix("node"))
    bound = max(since(pod, "PodScheduled") for pod in pods_after_checkpoint(2))
    offer_gpu("node2")
    (drained,) = {"node3", "node4"} - {dead}  # with two GPUs left, it has a rank
    kubectl("drain", drained, "--delete-emptydir-data")

    assert train.wait() == 0, out.read_text()
    weights = re.findall(r"\] weights (\w+)", calm.stdout + out.read_text())
    assert weights == weights[:1] * 4
    first, second, third = map(int, re.findall(r"\[0\] starting after step (\d+)", out.read_text()))
    assert first == 0 < second < third
    assert not get("jobs.batch", "train")["status"].get("failed")
    timeline, outage_s = user.run("explain train --history").stdout, bound - since(get("node", dead), "Ready")
    print(timeline, f"bound again {outage_s:.0f} s after NotReady")
    assert outage_s <= 120
    assert f"node {dead} is not ready" in timeline
    (usage,) = json.loads(user.run(f"usage -n {JOBS} -o json").stdout)["rows"]
    assert 0 < usage["hardwareLostGpuHours"] < usage["lostGpuHours"]
