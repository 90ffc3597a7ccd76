"""A cluster that is set up as docs/tasks/share-a-cluster.md says, with the fixed jobs of the team `speech`."""

from typing import NamedTuple

from tests.support.harness import start_pod
from tests.support.history.world import as_watched
from tests.support.plugins.configuring import without_stored_usage
from tests.support.workloads.operators import indexed, made, pod, template
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.cluster.scheduler import CONFIGURATIONS
from vcsched.cache.gangs.job_states import state_of
from vcsched.history.collect.tracker import Tracker
from vcsched.history.records import Batch
from vcsched.history.settings import Settings
from vcsched.kube import keys
from vcsched.kube.link import Bind, Deleted, PodStatus, Upsert
from vcsched.kube.objects import PodGroup, VolcanoJob, Workload
from vcsched.kube.write import overlay
from vcsched.model.job_names import kind_and_name, user_of
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.simulator.storage.registry import stamp_of

SPEECH, VISION = "speech", "vision"
VCJOB_API = "batch.volcano.sh/v1alpha1"
SECRET = "unannounced"  # the name of a job of `speech` that `vision` does not know
CONFIGURATION = without_stored_usage(CONFIGURATIONS["sharing"]).replace("reclaim, ", "preempt, reclaim, ")


def created(namespace, api_version, kind, name, spec, owner=None, **meta):
    """An object whose uid is the same in every run."""
    return made(api_version, kind, name, spec, owner, namespace=namespace, uid=f"{namespace}-{kind}-{name}", **meta)


def pod_of(owner, name, gpus=0, **given):
    """A pending pod in the namespace of its owner. `given` is its template's metadata."""
    obj, namespace = pod(name, template() | {"metadata": given}, owner), owner["metadata"]["namespace"]
    obj["metadata"] |= {"namespace": namespace, "uid": f"{namespace}-Pod-{name}"}
    obj["spec"]["containers"][0]["resources"]["requests"] |= {keys.NVIDIA_GPU: str(gpus)} if gpus else {}
    return obj


def speech_objects():
    """Three jobs that run, a Job and a vcjob that wait for two of them, and a Job that waits for its capability."""
    objects, after = [], {keys.AFTER: f"prepare,{SECRET}"}
    for name, gpus, annotations in ("prepare", 1, {}), (SECRET, 0, {}), ("train", 0, after), ("large", 3, {}):
        job = created(SPEECH, "batch/v1", "Job", name, indexed(1), annotations=annotations)
        objects += [job, pod_of(job, f"{name}-0", gpus, annotations={keys.USER: "sam"})]
    vcjob = created(SPEECH, VCJOB_API, "Job", "decode", {"queue": SPEECH}, annotations=after)
    group = created(SPEECH, keys.SCHEDULING_API, "PodGroup", "decode", {"minMember": 1, "queue": SPEECH}, vcjob)
    unwatched = created(SPEECH, "example.com/v1", "Notebook", "lab", {})
    objects += [vcjob, group, pod_of(vcjob, "decode-0", annotations={keys.GROUP_NAME: "decode"})]
    return [*objects, pod_of(unwatched, "lab-0", 2)]


class JobFacts(NamedTuple):
    queue: str
    state: str
    unmet: list[str]  # the names of the jobs for which it waits
    priority: int
    user: str


class TwoTeams(WorkloadWorld):
    """The scheduler and the history see the same objects. The capability of `speech` is its share of the 8 GPUs."""

    def __init__(self):
        self.existing, self.records = {}, Batch()
        self.tracker = Tracker(Settings(gangs_from=self.gangs_from), Batch())
        super().__init__(CONFIGURATION)
        self.nodes(2, cpu=64, resources={keys.NVIDIA_GPU: 4})
        self.priority_class("high", 1000)
        self.get("Queue", "default")["spec"]["allowedNamespaces"] = ["default"]
        for team, capability in (SPEECH, {keys.NVIDIA_GPU: 4}), (VISION, {}):
            self.queue(team, capability=capability)["spec"]["allowedNamespaces"] = [team]
            self.namespace(team, annotations={keys.QUEUE_NAME: team})
        self.sync()
        self.existing.clear()  # `sync` brings these back after a restart

    def upsert(self, objects):
        objects = list(objects)
        for obj in objects:
            obj["metadata"].setdefault("creationTimestamp", stamp_of(self.now))
            self.existing[obj["metadata"]["uid"]] = obj
        super().upsert(objects)
        self._record([Upsert(as_watched(obj)) for obj in objects])

    def delete(self, obj):
        meta, kinds = obj["metadata"], {"batch/v1": Workload, VCJOB_API: VolcanoJob, keys.SCHEDULING_API: PodGroup}
        del self.existing[meta["uid"]]
        key, watched = f"{meta['namespace']}/{meta['name']}", type(as_watched(obj))
        if obj["kind"] == "Pod":
            super().delete(obj)
        else:
            self.cache.link.put(Deleted(kinds[obj["apiVersion"]], key, meta["uid"]))
        self._record([Deleted(watched, key, meta["uid"])])

    def _record(self, messages):
        if messages:
            batch = self.tracker.take(messages, self.now)
            self.records.jobs |= batch.jobs
            self.records.runs |= batch.runs

    def run(self, *objects):
        """Let objects arrive and a session run. Pods get their conditions, and start when they are bound."""
        self.upsert(objects)
        self.now += 10
        known, changed = len(self.writes), {}
        self.session()
        for write in self.writes[known:]:
            if type(write) is Bind:
                start_pod(changed.setdefault(write.uid, self.existing[write.uid]), write.node, self.now)
            elif type(write) is PodStatus and write.uid in self.existing:
                overlay.pod_status(changed.setdefault(write.uid, self.existing[write.uid]), write, stamp_of(self.now))
        self.upsert(changed.values())

    def restart(self):
        """Let a new scheduler take over, which gets the objects of `vision` first."""
        objects = sorted(self.existing.values(), key=lambda obj: obj["metadata"]["namespace"] != VISION)
        self._know_nothing()
        self.sync()
        self.existing.clear()
        self.upsert(objects)

    def of_speech(self, kind, name):
        return self.existing[f"{SPEECH}-{kind}-{name}"]

    def speech_jobs(self):
        """Return the `JobFacts` of the jobs of `speech` by name."""
        unmet = self.cache.part(Dependencies).waiting.get(SPEECH, {})
        return {
            kind_and_name(job)[1]: JobFacts(
                job.queue_name,
                state_of(self.cache.cluster_state, job),
                [each.name for each in unmet.get(job, ())],
                job.priority,
                user_of(job),
            )
            for job in self.cache.cluster_state.jobs.values()
            if job.namespace == SPEECH
        }

    def speech_history(self):
        """Return the history's jobs of `speech`, each with its queue, state, user and billed pods."""
        runs = self.records.runs.values()
        return sorted(
            (job.name, job.queue, job.state, job.user, sorted(run.uid for run in runs if run.job == job.uid))
            for job in self.records.jobs.values()
            if job is not None and job.namespace == SPEECH
        )
