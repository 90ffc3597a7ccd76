"""Small clusters in which waiting jobs are told each kind of message whose facts the judge checks.

A scene is a generator. Each time that it yields a job, that job is told the next of the scene's messages.
"""

from tests.system.week.clock import DAY, HOUR, MINUTE
from tests.system.week.cluster.api import VOLCANO
from tests.system.week.cluster.manifests import api_object, priority_class
from tests.system.week.cluster.scheduler import TRUSTING
from tests.system.week.company.scenario import gpus
from tests.system.week.objects import GPU

SCENES = []


def scene(*messages, conf="shipped", **nodes):
    """Register a scene with the arguments of the fixture `cluster_of`, or with `conf="company"` of `company_of`."""

    def register(function):
        SCENES.append((function, messages, conf, nodes))
        return function

    return register


def settled(cluster, name, team, seconds=1, **options):
    job = cluster.submit(name, team, **options)
    cluster.run(seconds)
    return job


@scene("NONE_FREE", "NONE_FREE", "TOO_FEW_FREE", "TOO_FEW_FREE", "NODES_DOWN", h100=2, a100=1)
def too_few_free_gpus(cluster):
    settled(cluster, "first", "a", size=2, gpus=8, model="h100")
    yield settled(cluster, "typed", "b", gpus=2, model="h100")
    settled(cluster, "second", "b", gpus=3)
    rest = settled(cluster, "rest", "b", gpus=5)
    yield settled(cluster, "any", "a", gpus=6)
    cluster.cancel(rest)
    cluster.run(30)
    yield cluster.jobs["any"]
    yield settled(cluster, "gang", "b", size=2, gpus=4)
    cluster.nodes.add("down", "h100")
    cluster.nodes.drain("down")
    cluster.run(1)
    yield cluster.jobs["gang"]


@scene("SCATTERED", "PARTLY_SCATTERED", h100=3)
def scattered_gpus(cluster):
    settled(cluster, "first", "b", size=3, gpus=5)
    yield settled(cluster, "pod", "a", gpus=4)
    yield settled(cluster, "gang", "a", size=4, gpus=2)


@scene("NOT_TOGETHER", cpu=2)
def cpus_and_memory_on_different_nodes(cluster):
    settled(cluster, "cpus", "b", cpu=60, memory_gi=100)
    settled(cluster, "memory", "b", cpu=4, memory_gi=250)
    yield settled(cluster, "job", "a", cpu=16, memory_gi=48)


@scene("NO_MATCH", "TAINTED", "CLUSTER_TOO_SMALL", "TOO_FEW_NODES", "OUT_OF_SERVICE", h100=3, a100=1)
def too_few_nodes(cluster):
    cluster.nodes.drain("a0")
    yield settled(cluster, "misspelled", "a", gpus=8, model="H100")
    yield settled(cluster, "intolerant", "a", gpus=8, tolerates=False)
    yield settled(cluster, "huge", "a", size=4, gpus=8)
    yield settled(cluster, "awkward", "a", size=4, gpus=5)
    yield settled(cluster, "typed", "a", gpus=8, model="a100")


@scene("NO_DOMAIN", "OWN_DOMAIN_TOO_SMALL", "MAY_BE_RELEASED", "OWN_DOMAIN_FULL", h100=4)
def racks(cluster):
    gang = settled(cluster, "gang", "a", size=3, gpus=8, model="h100", one_rack=True)
    other = settled(cluster, "other", "b", gpus=8, model="h100")
    cluster.nodes.add("far", "h100", "rack-far")
    yield settled(cluster, "waits", "b", size=3, gpus=8, one_rack=True)
    cluster.cancel(cluster.jobs["waits"])
    cluster.nodes.set_taint(other.pods[0].node, "repair", ["NoSchedule"])
    cluster.nodes.drain(gang.pods[0].node)
    cluster.run(MINUTE)
    yield gang
    yield gang
    cluster.nodes.set_taint(other.pods[0].node, "repair", [])
    cluster.run(1)
    yield gang


@scene("RAISE_CAPABILITY", "OVER_CAPABILITY", "NO_NEW_NODES", h100=2)
def capabilities(cluster):
    cluster.set_capability("a", 10)
    settled(cluster, "first", "a", gpus=4)
    yield settled(cluster, "job", "a", gpus=8)
    yield settled(cluster, "gang", "a", size=2, gpus=6)
    settled(cluster, "rest", "b", size=3, gpus=4)
    settled(cluster, "asks", "a", gpus=5)
    yield settled(cluster, "asks-not", "a", 30, gpus=3)


@scene("RESERVED", "NODE_HELD", "NODE_HELD", "RESERVED_OVERDUE", h100=2, a100=1)
def reserved_nodes(cluster):
    settled(cluster, "first", "a", gpus=8, model="h100", estimate_s=2 * HOUR)
    yield (gang := settled(cluster, "gang", "a", 11 * MINUTE, size=2, gpus=8, model="h100"))
    yield settled(cluster, "own", "a", gpus=8, model="h100")
    yield settled(cluster, "foreign", "b", gpus=8, model="h100")
    cluster.clock.now += 2 * HOUR
    yield gang


@scene("DOMAIN_HELD", h100=4, a100=1)
def reserved_rack(cluster):
    settled(cluster, "first", "a", size=2, gpus=8, model="h100")
    settled(cluster, "gang", "a", 11 * MINUTE, size=3, gpus=8, model="h100")
    cluster.nodes.add("far", "a100", "rack-far")
    yield settled(cluster, "job", "a", size=2, gpus=8, one_rack=True)


@scene("NOMINATED", conf="impatient", h100=4)
def nominated_pods(cluster):
    for number in range(4):
        settled(cluster, f"borrower-{number}", "a", gpus=8)
    yield settled(cluster, "owner", "b", 2, size=2, gpus=8)


@scene("CLUSTER_HELD", h100=1)
def admitted_without_pods(cluster):
    spec = {"minMember": 1, "queue": "a", "minResources": {GPU: "8"}}
    cluster.api.create(api_object(VOLCANO, "PodGroup", {"name": "admitted", "namespace": "a"}, spec=spec))
    cluster.run(1)
    yield settled(cluster, "job", "b", gpus=8)


@scene("QUEUE_HELD", h100=3)
def reserved_capability(cluster):
    cluster.set_capability("a", 16)
    settled(cluster, "first", "a", gpus=8)
    settled(cluster, "gang", "a", 11 * MINUTE, size=2, gpus=8)
    yield settled(cluster, "job", "a", gpus=4)


@scene("NO_VICTIMS", conf="sharing", h100=2)
def borrowed_on_different_nodes(cluster):
    cluster.set_weight("a", 3)
    small = [settled(cluster, f"small-{number}", "a", gpus=1) for number in range(16)]
    for job in {job.pods[0].node: job for job in small}.values():
        cluster.cancel(job)
    cluster.run(5 * MINUTE)
    yield settled(cluster, "owner", "b", gpus=4)


@scene("BORROWED", "RECLAIM_OFF", h100=2)
def borrowed_without_reclaim(cluster):
    settled(cluster, "borrower", "a", size=2, gpus=8)
    yield (owner := settled(cluster, "owner", "b", gpus=8))
    yield owner


@scene("WOULD_BORROW", "BORROWER_PROTECTED", "PROTECTED", conf="sharing", h100=2)
def protected_borrower(cluster):
    settled(cluster, "borrower", "a", size=2, gpus=8, is_protected=True)
    yield settled(cluster, "large", "b", size=2, gpus=8)
    yield (owner := settled(cluster, "owner", "b", gpus=8))
    yield owner


@scene("OWNER_PROTECTED", conf=TRUSTING, h100=2)
def protected_owner(cluster):
    settled(cluster, "protected", "a", size=2, cpu=60, gpus=1, is_protected=True)
    yield settled(cluster, "owner", "b", gpus=8)


@scene("TOO_YOUNG", conf="impatient", h100=2)
def minimum_run_time(cluster):
    for number in range(2):
        settled(cluster, f"borrower-{number}", "a", 5, gpus=8, min_runtime_s=HOUR)
    yield settled(cluster, "owner", "b", gpus=8)


@scene("CRASHED", conf="impatient", h100=2)
def crashed_after_a_reclaim(cluster):
    for number in range(3):
        settled(cluster, f"borrower-{number}", "a", gpus=8)
    job = cluster.submit("crashes", "b", gpus=8, crashes=True)
    cluster.run(HOUR, lambda: job.starts and not job.pods)
    settled(cluster, "urgent", "a", gpus=8, priority="high")
    cluster.run(HOUR, lambda: job.pods)
    cluster.run(15)
    yield job


@scene("PATIENT", "BEYOND_OWN_SHARE", conf="sharing", h100=6)
def patience(cluster):
    cluster.add_team("c")
    cluster.submit("idle", "c", gpus=8, work_s=1)
    cluster.submit("ends", "a", gpus=8, work_s=2 * HOUR)
    cluster.run(MINUTE)
    for number in range(6):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.period_s = DAY
    cluster.run(5 * HOUR)
    yield (owner := settled(cluster, "owner", "b", size=2, gpus=8))
    cluster.cancel(owner)
    yield settled(cluster, "large", "b", 30, size=3, gpus=8)


@scene("OVER_PROTECTED_SHARE", "OVER_PROTECTED_TYPES", conf="sharing", h100=1, a100=1)
def protection_limit(cluster):
    cluster.set_protection_limit("a", "1h")
    settled(cluster, "other", "b")
    first = settled(cluster, "first", "a", gpus=3, model="h100", is_protected=True)
    yield settled(cluster, "typed", "a", gpus=2, model="h100", is_protected=True)
    cluster.cancel(first)
    yield settled(cluster, "any", "a", 30, gpus=5, is_protected=True)


@scene("NEEDS_CLOSED_NODES", "MAINTENANCE_NO_END", "MAINTENANCE_TOO_SOON", h100=3)
def maintenance(cluster):
    for node in "h1", "h2":
        cluster.nodes.announce_maintenance(node, 2 * HOUR, HOUR)
    yield (endless := settled(cluster, "endless", "a", size=2, gpus=8))
    yield endless
    yield settled(cluster, "long", "a", size=2, gpus=8, estimate_s=3 * HOUR)


@scene("WAITS", "quota", "QUOTA_FULL", "PODS_OVER_QUOTA", "no pods", conf="company", nodes=3, a=24)
def quota_and_dependency(cluster):
    cluster.add_quota("a", 12)
    settled(cluster, "first", "a", 5, gpus=6)
    yield settled(cluster, "next", "a", 5, gpus=1, is_deferred=True, after="first")
    yield settled(cluster, "deferred", "a", MINUTE, gpus=8, is_deferred=True)
    vcjob = cluster.submit_vcjob("vcjob", "a", gpus=8)
    cluster.run(5)
    yield vcjob
    yield settled(cluster, "half", "a", MINUTE, size=2, gpus=4)
    cluster.api.create(priority_class("zero", 0))
    yield settled(cluster, "refused", "a", MINUTE, gpus=4, priority="zero")


@scene("PODS_DELETED", "PODS_MISSING", "NOT_RELEASED", "RELEASED", "PAUSED", h100=2)
def lost_pods(cluster):
    gang = settled(cluster, "gang", "a", 5, size=2, gpus=8)
    settled(cluster, "waits", "b", gpus=8)
    gang.failures = 10  # the Job controller then replaces a pod only after ten minutes
    cluster.nodes.drain("h0")
    cluster.run(1)
    yield gang
    cluster.run(6 * MINUTE)
    yield gang
    yield gang
    cluster.run(10 * MINUTE, lambda: not gang.placed)
    yield gang
    yield gang


@scene("EVICTED", conf="impatient", h100=2)
def evicted_pods(cluster):
    borrower = settled(cluster, "borrower", "a", 5, size=2, gpus=8)
    settled(cluster, "owner", "b", 5, gpus=8)
    yield borrower


@scene("REFUSED_OR_FULL", "TYPE_CAPABILITY", conf="company", nodes=1)
def only_a_type_at_its_capability_is_free(cluster):
    cluster.nodes.add("a0", "a100")
    cluster.add_queue("a", gpus(h100=2, a100=8), capability={"h100": 2})
    settled(cluster, "first", "a", 5, gpus=6, model="a100")
    yield settled(cluster, "any", "a", 5, gpus=4)
    yield cluster.jobs["any"]


@scene("TYPE_GUARANTEED", conf="company", nodes=1)
def only_a_type_that_is_guaranteed_to_others_is_free(cluster):
    cluster.nodes.add("a0", "a100")
    cluster.add_queue("a", gpus(h100=2, a100=8))
    cluster.add_queue("b", gpus(h100=6), guarantee={"h100": 6})
    settled(cluster, "owner", "b", 5, gpus=1, model="h100")
    settled(cluster, "first", "a", 5, gpus=6, model="a100")
    yield settled(cluster, "any", "a", 5, gpus=4)
