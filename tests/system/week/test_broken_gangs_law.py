"""The law of broken gangs, on random small clusters that lose nodes: within a bounded time a broken gang is whole again
or stands in nobody's way, and no disruption counts as its failure. The fit is the judge's own."""

import random
from contextlib import closing

import pytest

from tests.support.generators.effort import SEED
from tests.system.week.clock import MINUTE
from tests.system.week.cluster.cluster import Cluster
from tests.system.week.judge.findings import Findings
from tests.system.week.judge.gangs import USELESS, Releases
from tests.system.week.judge.idle import reserved_nodes
from tests.system.week.judge.view import Amounts, View, released
from tests.system.week.objects import PRIORITIES, RACK

BOUND_S = 25 * MINUTE
"""Five minutes of toleration, and the Job controller's longest back-off before and after a release."""


def submit(cluster, rng, name, size):
    return cluster.submit(
        name,
        rng.choice("ab"),
        size=size,
        gpus=rng.choice((4, 8, 8)),
        one_rack=size > 1 and rng.random() < 0.5,
        priority=rng.choices(list(PRIORITIES), (1, 4, 1))[0],
        annotated=rng.random() < 0.5,
        force_delete=rng.random() < 0.5,
    )


def disrupt(cluster, rng):
    """Start gangs and let more jobs wait, then lose one or two of the nodes in use."""
    for number in range(rng.randint(7, 9)):
        cluster.nodes.add(f"h{number}", "h100", f"rack-{number // 3}")
    cluster.add_team("a")
    cluster.add_team("b", rng.choice((1, 2)))
    for number in range(rng.randint(2, 4)):
        submit(cluster, rng, f"gang-{number}", rng.randint(2, 3))
    cluster.run(MINUTE)
    for number in range(rng.randint(0, 3)):
        submit(cluster, rng, f"late-{number}", rng.randint(1, 3))
    cluster.run(MINUTE)
    used = sorted({pod.node for pod in View(cluster).bound})
    for node in rng.sample(used, min(len(used), rng.randint(1, 2))):
        rng.choice((cluster.nodes.drain, cluster.nodes.fail))(node)
        cluster.run(rng.choice((1, 70, 310)))
    if rng.random() < 0.3:
        cluster.restart_scheduler()


def obstructed(cluster):
    """Yield the jobs that would start if the broken gangs had no pods."""
    view = View(cluster)
    broken = [job for job in view.jobs if job.placed and not job.is_running]
    for job in view.waiting if broken else ():
        reserved = reserved_nodes(
            cluster, [other for other in view.waiting if other is not job and other not in broken]
        )
        free = released(view.free, [pod for gang in broken for pod in gang.placed])
        slots = {}
        for node, amounts in (free | dict.fromkeys(reserved, Amounts(0, 0, 0))).items():
            rack = job.one_rack and view.nodes[node]["metadata"]["labels"][RACK]
            slots[rack] = slots.get(rack, 0) + view.allows(job, node) * (amounts.gpus // job.gpus)
        if max(slots.values()) >= job.size and not view.fit(job, view.free):
            yield f"{job}: {cluster.why(job)}; broken: {[f'{gang}: {cluster.why(gang)}' for gang in broken]}"


@pytest.mark.seeded
@pytest.mark.parametrize(
    "run", [pytest.param(n, marks=pytest.mark.slow if n < 16 else pytest.mark.fuzz) for n in range(200)]
)
def test_a_broken_gang_is_whole_again_or_in_nobodys_way(run, caplog):
    rng, findings = random.Random(f"{SEED} {run}"), Findings()
    with closing(Cluster(rng.choice(("shipped", "sharing")), period_s=MINUTE)) as cluster:
        cluster.on_session = lambda evicted, _: Releases(cluster, findings).judge(evicted)
        disrupt(cluster, rng)

        cluster.run(BOUND_S)

        assert list(obstructed(cluster)) == []
        assert not findings.sums["releases"][USELESS]
        assert not any(job.counted_failures for job in cluster.jobs.values())
        assert not View(cluster).overfilled()
        assert "Traceback" not in caplog.text
