"""Model servers beside batch jobs: they get their replicas, keep their budgets, and leave whole nodes to others."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.company.configurations import CONFIGURATIONS
from tests.system.week.company.scenario import gpus
from tests.system.week.faults.marks import require

pytestmark = pytest.mark.slow

PLAIN = CONFIGURATIONS["plain"]


@pytest.mark.parametrize(
    "conf",
    [
        pytest.param(PLAIN, id="plain"),
        pytest.param(CONFIGURATIONS["gang"], id="gang"),
        pytest.param(PLAIN.replace("name: gang,", "name: gang, enableJobStarving: false,"), id="no JobStarving"),
    ],
)
def test_a_server_that_scales_up_preempts_jobs_of_lower_priority(company_of, conf):
    cluster = company_of(1, conf, a=8)
    server = cluster.add_server("chat", "a", 1, gpus=1)
    jobs = [cluster.submit(f"batch-{number}", "a", gpus=1, priority="low") for number in range(7)]
    cluster.run(10 * MINUTE)
    require(server.running and all(job.is_running for job in jobs), "the node is full")

    server.scale(4)

    assert cluster.run(HOUR, lambda: len(server.running) == 4), cluster.why(server.pending[0])
    assert len(cluster.evicted) == 3


@pytest.mark.parametrize(
    "conf",
    [
        pytest.param(PLAIN, id="plain"),
        pytest.param(
            PLAIN.replace("- name: nodeorder", "- {name: nodeorder, arguments: {podtopologyspread.weight: 0}}"),
            id="no spreading",
        ),
    ],
)
def test_replicas_that_ask_for_no_spreading_leave_a_whole_node_for_a_job(company_of, conf):
    cluster = company_of(4, conf, a=32)
    server = cluster.add_server("chat", "a", 4, gpus=1, cpu=6, memory_gi=48)
    cluster.run(5 * MINUTE)
    require(len(server.running) == 4, "the replicas run")

    job = cluster.submit("train", "a", gpus=8)

    assert cluster.starts(job, HOUR), f"the replicas are on {[pod.node for pod in server.pods]}"


@pytest.mark.parametrize("is_announced", [False, True])
def test_a_rolling_update_finishes_although_a_maintenance_is_36_hours_away(company_of, is_announced):
    cluster = company_of(2, a=16)
    server = cluster.add_server("chat", "a", 4, {"maxUnavailable": 1}, gpus=2)
    cluster.run(5 * MINUTE)
    require(len(old := server.running) == 4, "the replicas run")
    for node in ["h0", "h1"] * is_announced:
        cluster.nodes.announce_maintenance(node, 36 * HOUR, 4 * HOUR)

    server.roll()
    cluster.run(HOUR)

    assert not server.pending, cluster.why(server.pending[0])
    assert len(set(server.running) - set(old)) == 4


@pytest.mark.parametrize("limits_protections", [False, True])
def test_reclaim_keeps_the_disruption_budget_of_a_server_while_a_node_is_cordoned(company_of, limits_protections):
    cluster = company_of(2, "gang")
    for node in "a0", "a1":
        cluster.nodes.add(node, "a100")
    for team, deserved in {"serving": gpus(h100=8, a100=8), "llm": gpus(h100=8), "labs": gpus(a100=8)}.items():
        cluster.add_queue(team, deserved, limits_protections=limits_protections)
    cluster.nodes.cordon("h1")
    chat = cluster.add_server("chat", "serving", 8, {"maxUnavailable": 1}, gpus=1, model="h100")
    cluster.add_server("big", "serving", 1, {"minAvailable": 1}, gpus=8, model="a100")
    cluster.run(5 * MINUTE)
    cluster.submit("labs-old", "labs", gpus=4, model="a100")
    cluster.submit("llm-old", "llm", gpus=4)
    cluster.run(5 * MINUTE)
    cluster.submit("llm-waits", "llm", gpus=8, model="h100")
    cluster.run(5 * MINUTE)
    require(len(chat.running) == 8, "all replicas run")

    cluster.submit("labs-new", "labs", gpus=2, priority="low")

    assert not cluster.run(30 * MINUTE, lambda: len(chat.running) < 7), f"evicted: {list(map(str, cluster.evicted))}"


@pytest.mark.parametrize("conf", ["plain", "gang"])
@pytest.mark.parametrize(
    ("borrowing", "jobs", "left"), [(1, [1, 1, 1], 4), (2, [1, 1, 1], 4), (1, [2], 5), (2, [2], 4), (2, [3], 6)]
)
def test_a_budget_holds_again_as_soon_as_the_replicas_fit_the_given_share(company_of, conf, borrowing, jobs, left):
    """The replicas that borrow are the oldest, so reclaim prefers the one eviction that the budget allows."""
    cluster = company_of(3, conf)
    for team, deserved in {"serving": gpus(h100=8), "llm": gpus(h100=16)}.items():
        cluster.add_queue(team, deserved, limits_protections=True)
    for node in "h0", "h2":
        cluster.nodes.cordon(node)
    chat = cluster.add_server("chat", "serving", borrowing, {"maxUnavailable": 1}, gpus=2)
    cluster.submit("llm-old", "llm", gpus=8 - 2 * borrowing)
    cluster.run(10 * MINUTE)
    cluster.nodes.uncordon("h0")
    chat.scale(4 + borrowing)
    cluster.run(5 * MINUTE)
    require(len(chat.running) == 4 + borrowing, "all replicas run, of which the queue deserves four")

    for number, size in enumerate(jobs):
        cluster.submit(f"llm-{number}", "llm", size=size, gpus=2)
    cluster.run(HOUR)

    assert len(chat.running) == left


@pytest.mark.parametrize("conf", ["plain", "gang"])
@pytest.mark.parametrize("growing", ["chat", "embed"])
def test_reclaim_takes_a_borrowed_gpu_from_a_replica_that_does_not_serve_yet(company_of, conf, growing):
    cluster = company_of(2, conf, serving=6, llm=10)
    servers = {name: cluster.add_server(name, "serving", 3, {"minAvailable": 3}, gpus=1) for name in ("chat", "embed")}
    cluster.run(MINUTE)
    cluster.submit("llm-old", "llm", gpus=8)
    cluster.run(10 * MINUTE)
    serving = [pod for server in servers.values() for pod in server.running]
    servers[growing].scale(5)
    cluster.run(5)
    require(len(serving) == 6 and len(servers[growing].running) == 5, "two further replicas load their model")

    job = cluster.submit("llm-new", "llm", gpus=2)

    assert cluster.starts(job, MINUTE), cluster.why(job)
    assert [pod for server in servers.values() for pod in server.running] == serving


@pytest.mark.parametrize("conf", ["plain", "gang"])
def test_evictions_that_a_budgets_status_never_shows_delay_no_further_owner(company_of, conf):
    cluster = company_of(3, conf, serving=8, llm=8, labs=8)
    chat = cluster.add_server("chat", "serving", 2, {"maxUnavailable": 1}, gpus=4)
    cluster.run(10 * MINUTE)
    serving = chat.running
    chat.scale(6)
    cluster.run(5)
    require(cluster.starts(cluster.submit("first", "llm", gpus=8), 30), "two loading replicas have made way")

    job = cluster.submit("second", "labs", gpus=8)

    assert cluster.starts(job, 30), cluster.why(job)
    assert chat.running == serving


@pytest.mark.parametrize("is_announced", [False, True])
def test_a_server_within_its_deserved_amount_is_not_reclaimed_a_day_before_a_maintenance(company_of, is_announced):
    cluster = company_of(1, "gang", serving=8, llm=8)
    server = cluster.add_server("chat", "serving", 4, gpus=2)
    cluster.run(5 * MINUTE)
    require(len(server.running) == 4, "the replicas run")
    cluster.nodes.add("h1", "h100")
    if is_announced:
        cluster.nodes.announce_maintenance("h1", 24 * HOUR, 3 * HOUR)

    cluster.submit("train", "llm", gpus=1)
    cluster.run(30 * MINUTE)

    assert cluster.evicted == []
