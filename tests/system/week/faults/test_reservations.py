"""A reservation starts its job, and withholds nothing from work that ends before then."""

from functools import partial

import pytest

from tests.system.week.clock import DAY, HOUR, MINUTE

pytestmark = pytest.mark.slow


def keep_submitting(cluster, team, every_s, **options):
    for number in range(DAY // every_s):
        cluster.clock.after(number * every_s + 1, partial(cluster.submit, f"small-{number}", team, **options))


@pytest.mark.parametrize(("nodes", "capability"), [(2, None), (4, 16)])
def test_a_gang_of_16_gpus_starts_although_small_jobs_keep_arriving(cluster_of, nodes, capability):
    cluster = cluster_of("shipped", h100=nodes, period_s=MINUTE)
    if capability:
        cluster.set_capability("a", capability)
    keep_submitting(cluster, "a", 30 * MINUTE, gpus=4, work_s=HOUR)
    cluster.run(35 * MINUTE)

    gang = cluster.submit("gang", "a", size=2, gpus=8)

    assert cluster.starts(gang, 3 * HOUR), cluster.why(gang)


@pytest.mark.parametrize("other_waits", [False, True])
def test_an_a100_gang_starts_although_another_of_its_team_waits_for_h100s(cluster_of, other_waits):
    cluster = cluster_of("shipped", h100=2, a100=2, cpu=12)
    cluster.submit("long", "b", size=2, gpus=8, model="h100", estimate_s=3 * DAY)
    keep_submitting(cluster, "b", 10 * MINUTE, gpus=4, model="a100", work_s=40 * MINUTE, estimate_s=40 * MINUTE)
    cluster.run(35 * MINUTE)
    if other_waits:
        cluster.submit("first", "a", size=2, gpus=8, model="h100")
    cluster.run(MINUTE)

    gang = cluster.submit("second", "a", size=2, gpus=8, model="a100")

    assert cluster.starts(gang, 3 * HOUR), cluster.why(gang)


@pytest.mark.parametrize("pods", [2, 1])
def test_a_team_gets_8_gpus_back_as_the_small_jobs_of_the_borrower_end(cluster_of, pods):
    cluster = cluster_of("shipped", h100=2)
    keep_submitting(cluster, "a", 10 * MINUTE, gpus=4, work_s=41 * MINUTE, estimate_s=41 * MINUTE)
    cluster.run(35 * MINUTE)

    owner = cluster.submit("owner", "b", size=pods, gpus=8 // pods, priority="high")

    assert cluster.starts(owner, 3 * HOUR), cluster.why(owner)


@pytest.mark.parametrize(
    ("team", "busy_nodes", "gpus", "estimate_s"),
    [pytest.param("b", 3, 8, 3 * HOUR, id="other team"), pytest.param("a", 1, 1, 30 * MINUTE, id="same team")],
)
def test_a_short_job_overtakes_a_gang_that_a_capability_stops_for_days(cluster_of, team, busy_nodes, gpus, estimate_s):
    cluster = cluster_of("shipped", h100=4, a100=1, period_s=MINUTE)
    cluster.set_capability("a", 16)
    cluster.submit("long", "a", gpus=8, model="a100", estimate_s=3 * DAY)
    cluster.submit("other", "b", size=busy_nodes, gpus=8, model="h100", work_s=2 * HOUR, estimate_s=2 * HOUR)
    cluster.run(MINUTE)
    cluster.submit("gang", "a", size=2, gpus=8, model="h100")
    cluster.run(15 * MINUTE)

    short = cluster.submit("short", team, gpus=gpus, estimate_s=estimate_s)

    assert cluster.starts(short, 9 * MINUTE), cluster.why(short)


@pytest.mark.parametrize("annotated", [False, True])
def test_a_drained_node_stays_with_its_gang_over_a_restart(cluster_of, annotated):
    cluster = cluster_of("shipped", h100=2)
    cluster.submit("runs", "a", gpus=8, work_s=HOUR)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8, annotated=annotated)
    cluster.run(30 * MINUTE)
    cluster.submit("small", "a", gpus=1)

    cluster.restart_scheduler()

    assert cluster.starts(gang, 31 * MINUTE), cluster.why(gang)


def test_another_teams_priorities_do_not_take_what_an_owner_has_reserved(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.submit("long", "a", gpus=5, estimate_s=DAY, work_s=DAY)
    cluster.submit("short", "a", gpus=4, estimate_s=HOUR, work_s=HOUR)
    cluster.run(MINUTE)
    owner = cluster.submit("owner", "b", gpus=8, priority="low")
    cluster.run(30 * MINUTE)

    cluster.submit("urgent", "a", gpus=1, cpu=95, priority="high")

    assert cluster.starts(owner, 31 * MINUTE), cluster.why(owner)


def test_no_node_idles_for_a_borrower_until_its_start_is_near(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.submit("long", "a", gpus=8, estimate_s=10 * HOUR, work_s=10 * HOUR)
    cluster.run(MINUTE)
    borrower = cluster.submit("borrower", "b", size=2, gpus=8)
    cluster.run(HOUR)

    assert cluster.starts(cluster.submit("early", "a", gpus=8, work_s=HOUR), MINUTE)
    cluster.run(8 * HOUR)
    cluster.submit("late", "a", gpus=8)

    assert cluster.starts(borrower, HOUR), cluster.why(borrower)


@pytest.mark.parametrize("of_gang", ["h100", ""])
@pytest.mark.parametrize("of_small_jobs", ["h100", ""])
def test_a_gang_starts_under_the_capability_of_a_type(cluster_of, of_gang, of_small_jobs):
    cluster = cluster_of("shipped", h100=4, a100=1)
    cluster.set_capability("a", 16, "h100")
    cluster.submit("long", "b", gpus=8, model="a100", estimate_s=30 * DAY)
    keep_submitting(cluster, "a", 30 * MINUTE, gpus=4, work_s=61 * MINUTE, model=of_small_jobs)
    cluster.run(35 * MINUTE)

    gang = cluster.submit("gang", "a", size=2, gpus=8, model=of_gang)

    assert cluster.starts(gang, 2 * HOUR), cluster.why(gang)


def test_a_job_reserves_another_type_while_its_capability_bars_an_idle_node(cluster_of):
    cluster = cluster_of("shipped", h100=3, a100=1)
    cluster.set_capability("a", 8, "h100")
    cluster.submit("long", "a", gpus=8, model="h100", estimate_s=30 * DAY)
    keep_submitting(cluster, "b", 30 * MINUTE, gpus=2, work_s=61 * MINUTE, model="a100")
    cluster.run(35 * MINUTE)

    job = cluster.submit("any", "a", gpus=8)

    assert cluster.starts(job, 2 * HOUR), cluster.why(job)


def test_no_borrower_starts_beside_an_owner_on_a_guess_of_which_pods_end(cluster_of):
    cluster = cluster_of("shipped", h100=1)
    cluster.set_weight("b", 3)
    cluster.submit_array("array", "a", [HOUR, 2 * HOUR, 3 * HOUR, DAY], gpus=2)
    cluster.run(MINUTE)
    cluster.submit_array("later", "a", [DAY] * 4, gpus=2)

    owner = cluster.submit("owner", "b", gpus=5)

    assert cluster.starts(owner, 3 * HOUR), cluster.why(owner)


def test_a_gang_of_one_node_starts_although_an_array_keeps_filling_the_capability(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.set_capability("a", 8)
    cluster.submit_array("array", "a", [HOUR + number * 10 * MINUTE for number in range(4)], gpus=2)
    cluster.run(MINUTE)
    cluster.submit_array("later", "a", [DAY] * 4, gpus=2)

    gang = cluster.submit("gang", "a", size=2, gpus=4)

    assert cluster.starts(gang, 2 * HOUR), cluster.why(gang)


@pytest.mark.parametrize(("estimate_s", "backfills"), [(30 * MINUTE, True), (5 * HOUR, False)])
def test_a_borrower_backfills_before_an_owner_only_up_to_known_ends(cluster_of, estimate_s, backfills):
    cluster = cluster_of("shipped", h100=3, period_s=15 * MINUTE)
    cluster.set_weight("b", 100)
    cluster.submit("unknown", "a", gpus=8, work_s=12 * HOUR)
    cluster.submit("known", "a", gpus=8, work_s=12 * HOUR, estimate_s=12 * HOUR)
    cluster.run(10 * HOUR)
    owner = cluster.submit("owner", "b", size=3, gpus=7)
    cluster.run(HOUR)

    borrower = cluster.submit("borrower", "a", gpus=8, work_s=estimate_s, estimate_s=estimate_s)

    assert cluster.starts(borrower, MINUTE) == backfills
    assert backfills or "which has a reservation" in cluster.why(borrower)
    assert cluster.starts(owner, HOUR + MINUTE), cluster.why(owner)


@pytest.mark.parametrize(("conf", "starts_within_s"), [("shipped", 4 * HOUR), ("impatient", 2 * HOUR)])
def test_false_estimates_delay_an_owner_by_one_pod_at_most_and_protect_nothing_from_reclaim(
    cluster_of, conf, starts_within_s
):
    cluster = cluster_of(conf, h100=2)
    cluster.set_weight("b", 100)
    cluster.submit("own", "b", gpus=8, work_s=2 * HOUR, estimate_s=2 * HOUR)
    cluster.run(MINUTE)
    owner = cluster.submit("owner", "b", size=2, gpus=7)
    cluster.run(20 * MINUTE)
    lie = {"gpus": 8, "work_s": 3 * HOUR, "estimate_s": 10 * MINUTE}
    assert cluster.starts(cluster.submit("liar", "a", **lie), MINUTE)

    keep_submitting(cluster, "a", HOUR, **lie)

    assert cluster.starts(owner, starts_within_s), cluster.why(owner)


def test_an_owner_leaves_no_free_node_to_a_borrower_on_a_guess(cluster_of):
    cluster = cluster_of("shipped", h100=2, a100=1)
    cluster.submit("known", "a", gpus=8, model="h100", estimate_s=2 * HOUR, work_s=2 * HOUR)
    cluster.submit("unknown", "a", gpus=8, model="a100")
    cluster.run(MINUTE)
    cluster.submit("borrower", "a", size=2, gpus=8, model="h100")
    cluster.run(15 * MINUTE)

    owner = cluster.submit("owner", "b", gpus=8)

    assert cluster.starts(owner, 20 * MINUTE), cluster.why(owner)


@pytest.mark.parametrize("resource", ["cpu", "memory"])
def test_a_gang_starts_in_a_queue_whose_capability_of_0_means_no_limit(cluster_of, resource):
    cluster = cluster_of("shipped", h100=4, period_s=MINUTE)
    cluster.set_capability("a", 16, **{resource: "0"})
    keep_submitting(cluster, "a", 30 * MINUTE, gpus=4, work_s=HOUR)
    cluster.run(35 * MINUTE)

    gang = cluster.submit("gang", "a", size=2, gpus=8)

    assert cluster.starts(gang, 3 * HOUR), cluster.why(gang)


def test_a_reservation_moves_from_a_pod_that_outlasts_all_records_to_one_that_is_about_to_end(cluster_of):
    cluster = cluster_of("shipped", h100=3)
    for number in range(12):
        cluster.submit(f"record-{number}", "a", gpus=1, work_s=3 * HOUR)
    cluster.run(3 * HOUR + MINUTE)
    endless = cluster.submit("endless", "a", gpus=8, work_s=100 * HOUR)
    cluster.run(HOUR)
    usual = cluster.submit("usual", "a", gpus=8, work_s=3 * HOUR)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "a", size=2, gpus=8)
    cluster.run(30 * MINUTE)
    assert endless.pods[0].node in cluster.explain(gang).reservation.nodes

    cluster.run(2 * HOUR)

    assert usual.pods[0].node in cluster.explain(gang).reservation.nodes


def test_of_owners_that_have_become_borrowers_only_the_first_keeps_its_nodes(cluster_of):
    cluster = cluster_of("shipped", h100=8)
    cluster.submit("full", "b", size=8, gpus=8, work_s=HOUR, estimate_s=HOUR)
    cluster.run(MINUTE)
    gangs = [cluster.submit(f"gang-{number}", "a", size=2, gpus=8) for number in range(2)]
    cluster.run(20 * MINUTE)
    assert all(cluster.explain(gang).reservation for gang in gangs)

    cluster.set_weight("b", 100)
    cluster.run(MINUTE)

    assert sum(cluster.explain(gang).reservation is not None for gang in gangs) == 1


@pytest.mark.parametrize("estimate_s", [40, 60, 600])
def test_a_starving_gang_starts_although_jobs_of_under_a_minute_keep_arriving(cluster_of, estimate_s):
    cluster = cluster_of("shipped", h100=4)
    for number in range(2):  # they end at different times
        cluster.submit(f"long-{number}", "a", size=2, gpus=8, work_s=25 * HOUR + 12 * number, estimate_s=26 * HOUR)
    cluster.run(MINUTE)
    gang = cluster.submit("gang", "b", size=3, gpus=8, priority="low")
    cluster.run(25 * HOUR - 2 * MINUTE)

    def submit_short(number):
        cluster.submit(f"short-{number}", "a", size=2, gpus=8, priority="high", work_s=25, estimate_s=estimate_s)
        cluster.clock.after(11, submit_short, number + 1)

    submit_short(0)

    assert cluster.starts(gang, 6 * MINUTE), cluster.why(gang)
