"""Three teams share two nodes of four GPUs. One is above its share, and preempts among its own jobs."""

import pytest

from tests.system.cluster.kubectl import ROOT, VCSCHED, get, kubectl, live, name_of, run, running, wait
from tests.system.cluster.teams import submit
from tests.system.cluster.users import granted

PRIORITIES = {"vcsched-test-middle": 50, "vcsched-test-high": 100}
PREEMPT_S = 60
"""Less than the time for which the scheduler expects deleted pods to come back."""


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    folder = tmp_path_factory.mktemp("user")
    shipped = (ROOT / "deploy" / "volcano-scheduler.conf").read_text()
    conf = folder / "scheduler.conf"
    conf.write_text(shipped.replace("allocate,", "allocate, reclaim, preempt,"))
    with granted(folder / "kubeconfig", f"--set-file=custom.scheduler_config_override={conf}", gpus=4) as made:
        for queue in ("misc", "vision --no-reclaimable", "nlp --weight 9"):
            run(VCSCHED, "queue", "create", *queue.split())
        for name, value in PRIORITIES.items():
            kubectl("create", "priorityclass", name, f"--value={value}")
        yield made
        kubectl("delete", "priorityclass", *PRIORITIES)


def test_only_the_lowest_gang_is_preempted_after_another_team_cancels_a_job(user):
    submit(user, "-q vision --name low --pods 3 --gpus 1")
    submit(user, "-q vision --name middle --pods 3 --gpus 1 --priority-class vcsched-test-middle")
    submit(user, "-q misc --name other --gpus 1")
    wait(lambda: [len(running(job)) for job in ("low", "middle", "other")] == [3, 3, 1])
    victims = {name_of(pod) for pod in running("low")}
    submit(user, "-q nlp --name cancelled --pods 5 --gpus 1")
    wait(lambda: "cancelled" in user.run("jobs").stdout and len(live("job-name=cancelled")) == 5)
    assert user.run("cancel cancelled").returncode == 0
    wait(lambda: not live("job-name=cancelled"))

    submit(user, "-q vision --name urgent --pods 4 --gpus 1 --priority-class vcsched-test-high")

    wait(lambda: len(running("urgent")) == 4, PREEMPT_S)
    events = get("events", "--field-selector=reason=Evict,involvedObject.kind=Pod")
    assert {each["involvedObject"]["name"] for each in events} == victims
    assert [len(running(job)) for job in ("middle", "other")] == [3, 1]
