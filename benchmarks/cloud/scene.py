"""What happens in the cloud between two sessions.

When a job ends, one of the same kind and size arrives, so the backlog stands. Nodes fail now and then.
"""

import math
from random import Random

from benchmarks.cloud.cluster import POOLS, add_nodes, add_queues
from benchmarks.cloud.jobs import Job, Users, population
from benchmarks.cloud.server import Server, WatchEvent
from benchmarks.worlds.scenes import START_S
from vcsched.kube.link import Outbound
from vcsched.simulator.world import World

REPAIR_S = 1800.0


class Cloud:
    """A cluster of about `size` nodes, with its users and controllers."""

    def __init__(self, size: int, seed: int) -> None:
        self.size, self.random, self.world = size, Random(seed), World()
        self.server, self.users = Server(self.world, START_S - 7200), Users(self.world, self.random)
        self.broken: dict[str, float] = {}  # by node, until when
        count = {name: max(1, round(pool.share * size)) for name, pool in POOLS.items()}
        add_queues(self.world, count)
        self.nodes = add_nodes(self.world, count, self.random)
        self.server.create_added()
        wanted = population(count, self.random)
        for kind, pool, job_size in wanted:  # they arrived in the last two hours
            self.server.now += 7000 / len(wanted)
            self.submit(kind, pool, job_size)
        self.server.now = START_S

    def exchange(self, writes: list[Outbound]) -> tuple[float, list[WatchEvent]]:
        """Carry out the writes, and return the time and the watch events since the last call."""
        for write in writes:
            self.server.answer(write)
        events, self.server.events = self.server.events, []
        return self.server.now, events

    def pending_jobs(self) -> int:
        return sum(job.bound < job.minimum for job in self.server.jobs.values())

    def submit(self, kind: str, pool: str, size: int) -> None:
        job = self.users.submit(kind, pool, size)
        self.server.jobs[job.name] = job
        self.server.create_added(job)

    def step(self, seconds: float) -> None:
        """Advance the clock. The jobs that are due end, and at least one; each node fails once in 40 days."""
        self.server.now += seconds
        self.upkeep()
        due = [job for job in self.server.jobs.values() if job.ends_at <= self.server.now]
        for job in due or [min(self.server.jobs.values(), key=lambda job: job.ends_at)]:
            self.replace(job)
        if self.random.random() < seconds * self.size / (40 * 86_400):
            self.fail(self.random.choice(list(self.nodes)))

    def one_job(self) -> None:
        """Advance the clock by a second, and replace one of the smallest CPU jobs."""
        self.server.now += 1
        batch = [job for job in self.server.jobs.values() if job.kind == "batch"]
        self.replace(min(batch, key=lambda job: (job.size, job.ends_at)))

    def nothing(self) -> None:
        self.server.now += 1

    def upkeep(self) -> None:
        """Recreate the pods that have terminated, and uncordon the nodes that are repaired."""
        for uid in [uid for uid, until in self.server.terminating.items() if until <= self.server.now]:
            self.recreate(self.server.job_of[uid], uid)
        for name in [name for name, until in self.broken.items() if until <= self.server.now]:
            del self.broken[name]
            self.nodes[name]["spec"]["unschedulable"] = False
            self.server.publish(self.nodes[name])

    def replace(self, job: Job) -> None:
        for uid in list(job.pods):
            self.server.delete_pod(job, uid)
        for head in self.server.jobs.pop(job.name).heads:
            self.server.delete(head)
        self.submit(job.kind, job.pool, job.size)

    def fail(self, name: str) -> None:
        self.broken[name], self.nodes[name]["spec"]["unschedulable"] = self.server.now + REPAIR_S, True
        self.server.publish(self.nodes[name])
        for uid, job in list(self.server.job_of.items()):
            if job.pods[uid]["spec"].get("nodeName") == name:
                self.recreate(job, uid)

    def recreate(self, job: Job, uid: str) -> None:
        """Replace a pod with a pending one. The job resumes from a checkpoint when it has its minimum again."""
        pod = self.server.delete_pod(job, uid)
        if job.bound < job.minimum and job.ends_at < math.inf:
            job.left_s, job.ends_at = job.ends_at - self.server.now, math.inf
        meta = {key: value for key, value in pod["metadata"].items() if key not in ("uid", "deletionTimestamp")}
        meta["annotations"] = {
            key: value for key, value in meta["annotations"].items() if key not in pod.get("given", ())
        }
        spec = {key: value for key, value in pod["spec"].items() if key != "nodeName"}
        new = self.world.add(
            {"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": {"phase": "Pending"}}
        )
        self.world._claims_from_templates(new)
        self.server.create_added(job)
