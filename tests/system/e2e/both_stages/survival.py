"""Tests of reloads and of changes of the leader that run on both API servers."""

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.support.e2e.daemon import CONFIGURATION

SHORT_LEASE = (
    "--leader-elect=true",
    "--leader-elect-lease-duration=6s",  # a busy machine may let a leader wait for seconds
    "--leader-elect-renew-deadline=5s",
    "--leader-elect-retry-period=300ms",
)


def waiting(cluster: Cluster) -> list[str]:
    return [f"g{number}" for number in range(50) if f"g{number}" not in cluster.bound_of_gangs()]


def test_when_the_leader_dies_the_other_replica_goes_on(cluster: Cluster, daemon: StartDaemon) -> None:
    cluster.nodes(1, cpu=4)
    leader = daemon(*SHORT_LEASE)
    cluster.wait(cluster.leader)
    standby = daemon(*SHORT_LEASE, ready="/healthz")
    cluster.gang("before", pods=2, cpu=1)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("before") == 2)
    old = cluster.leader()

    leader.kill()
    cluster.gang("after", pods=2, cpu=1)
    cluster.submit()

    cluster.wait(lambda: cluster.bound("after") == 2)
    assert cluster.leader() not in ("", old)
    cluster.wait(lambda: standby.answers("/readyz"))


def test_a_leader_that_is_asked_to_stop_hands_the_lease_over(cluster: Cluster, daemon: StartDaemon) -> None:
    long_lease = (
        "--leader-elect=true",
        "--leader-elect-lease-duration=10m",
        "--leader-elect-retry-period=300ms",
    )
    cluster.nodes(1, cpu=4)
    leader = daemon(*long_lease)
    cluster.wait(cluster.leader)
    daemon(*long_lease, ready="/healthz")
    old = cluster.leader()

    assert leader.terminate() == 0

    cluster.wait(lambda: cluster.leader() not in ("", old))


def test_a_changed_configuration_is_used_and_a_broken_one_is_not(cluster: Cluster, daemon: StartDaemon) -> None:
    admits_only = CONFIGURATION.replace("enqueue, allocate, backfill", "enqueue")
    cluster.nodes(1, cpu=4)
    cluster.gang("one", pods=2, cpu=1)
    cluster.submit()
    scheduler = daemon(configuration=admits_only)
    cluster.wait(lambda: cluster.phase("one") == "Inqueue")
    assert cluster.bound() == 0

    scheduler.configure(CONFIGURATION)

    cluster.wait(lambda: cluster.bound("one") == 2)

    scheduler.configure('actions: "enqueue, alocate"\n')
    cluster.wait(lambda: "alocate" in scheduler.log)
    cluster.gang("two", pods=2, cpu=1)
    cluster.submit()

    cluster.wait(lambda: cluster.bound("two") == 2)
