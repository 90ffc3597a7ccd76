"""Keeps a job out of its queue until its dependencies have ended, so that no action or plugin sees the job.

Dependencies are checked when a session begins, but only for the jobs that may be affected: a job that has changed, and
a job that waits for a name under which some object has changed. A namespace is ignored until one of its objects has the
annotation `vcsched.io/after`.
"""

from collections import deque
from collections.abc import Sequence
from graphlib import CycleError, TopologicalSorter
from typing import TYPE_CHECKING, Any, Final, override

from vcsched.cache.policy import Policy
from vcsched.cache.writes.status_writer import reference_of
from vcsched.kube.generated_groups import is_generated
from vcsched.kube.keys import AFTER, REASON_DEPENDENCIES_MET, REASON_DEPENDENCY
from vcsched.kube.link import Deleted, Event, Reference
from vcsched.kube.objects import Namespace, Pod, PodGroup, VolcanoJob, Workload
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.after import REPLACEMENT_S, Dependency, Progress, dependencies_in
from vcsched.kube.workloads.outline import FieldError
from vcsched.kube.workloads.status import CANCELLED, COMPLETED, FAILED
from vcsched.kube.workloads.summary import cancellation_in
from vcsched.model.job_names import kind_and_name
from vcsched.model.status import TERMINATED
from vcsched.model.waiting import dependencies as messages
from vcsched.model.waiting.words import counted
from vcsched.policies.dependencies.origins import Origin
from vcsched.policies.dependencies.outcomes import BY_PODS, DELETED, ENDS, GOES_ON, UNWATCHED, Name, Outcomes
from vcsched.policies.dependencies.progress import ProgressStore

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why

_FATES: Final = {FAILED: "has failed", CANCELLED: "was cancelled", DELETED: "was deleted before it was seen to succeed"}
_JOBS: Final = (Pod, PodGroup, VolcanoJob, Workload)
_MOST_DEPARTED: Final = 10_000
_MOST_CYCLES: Final = 20  # the most cycles that are reported in one namespace
_MOST_NAMED: Final = 6  # the most jobs that are named for one cycle


class Dependencies(Policy):
    """Keeps a job out of its queue until the jobs that its annotation `vcsched.io/after` names have ended.

    This class sets `Job.awaited` and `Job.released`. `waiting[namespace][job]` lists the unmet dependencies of a
    waiting job. Only namespaces that use the annotation have an entry.

    A dependency may end and be removed while no scheduler runs. `absent` lists the names for which the history should
    be asked, and `recall` takes its answers.

    The outcome of an awaited job is kept by its name, also after its deletion, until an object of that name changes.
    """

    def __init__(self, cache: SchedulerCache) -> None:
        super().__init__(cache)
        self.outcomes = Outcomes(cache)
        self.waiting: dict[str, dict[Job, list[Dependency]]] = {}
        self._progress = ProgressStore(cache)
        self._readers: dict[Name, dict[Job, list[Dependency]]] = {}  # the waiting jobs, with their entries for a name
        self._read: dict[Name, object] = {}  # the outcomes by which these were last judged
        self._cancellations: dict[Name, str] = {}  # of the names in `_readers`: what `cancel` has noted
        self._changed: set[Name] = set()
        self._stale: dict[Job, None] = {}
        self._departed: dict[Name, tuple[float, dict[str, str]]] = {}  # when deleted, and the outcomes by kind
        self._absent: dict[Name, dict[str, bool]] = {}  # by the kind that is waited for: whether the history answered
        self.has_absent = False  # another thread reads this
        self._gone_at: dict[Name, float] = {}  # the steady time from which an end counts, once its pods are gone
        self._cycles: dict[str, dict[Job, Why]] = {}  # by namespace; dropped when they may have changed
        self._faults: dict[str, dict[Job, Why]] = {}  # by namespace: own obstacles that will not pass by themselves
        self._behind: dict[str, dict[Job, tuple[Dependency, str]]] = {}  # by namespace: `_trace` of those
        self._suspended: dict[str, dict[Job, str]] = {}  # by namespace: a job's first suspended dependency
        self._behind_suspended: dict[str, dict[Job, tuple[Dependency, str]]] = {}  # by namespace: `_trace` of those
        self._untraced: set[str] = set()  # namespaces in which a trace may have changed

    # ---------------------------------------------------------------- events

    @override
    def arrived(self, obj: Any) -> None:
        """Mark the jobs whose dependencies must be checked again because `obj` was added or changed."""
        annotations = getattr(obj.metadata, "annotations", None)  # some kinds are read without them
        if not isinstance(annotations, dict) or not (self.waiting or AFTER in annotations):
            return
        namespace = obj.metadata.namespace
        if namespace not in self.waiting and AFTER in annotations:
            self.waiting[namespace] = {}
            self._cache.groups.on_gone = self._dropped
            jobs = self._cache.cluster_state.jobs.values()
            self._stale.update({job: None for job in jobs if job.namespace == namespace})
        if namespace in self.waiting:
            self._note((namespace, obj.metadata.name))
            if (namespace, obj.metadata.name) in self._readers and type(obj) in _JOBS:
                self._note_cancellation(obj)
            if type(obj) is Workload and obj.summary is not None and not obj.summary.state:  # it was submitted again
                self._departed.pop((namespace, obj.metadata.name), None)
            elif type(obj) is PodGroup:  # one that is set aside changes no job
                for owner in obj.metadata.owner_references:
                    self._note((namespace, owner.name))
            elif (task := self._cache.cluster_state.tasks.get(obj.metadata.uid)) is not None and task.job is not None:
                self._stale[task.job] = None

    @override
    def leaves(self, message: Deleted) -> None:
        """Note an object that is about to be removed. If it is a job that has ended, remember its outcome.

        Jobs that wait for the deleted job need that outcome, and the job may have ended so recently that no session has
        seen it.
        """
        namespace, _, name = message.key.partition("/")
        if namespace not in self.waiting:
            return
        if message.kind is Namespace:
            self._forget_namespace(namespace)
            return
        self._progress.forget(namespace, message.uid)
        task = self._cache.cluster_state.tasks.get(message.uid)
        if task is not None and task.job is not None:
            kind, name = kind_and_name(task.job)
            if kind.lower() not in BY_PODS or (namespace, name) not in self._readers:
                return
        self._note((namespace, name))
        if (namespace, name) in self._gone_at:  # its replacement is replaced
            self._gone_at[namespace, name] = self._cache.steady() + REPLACEMENT_S
        if message.kind in _JOBS:
            found = self.outcomes.of((namespace, name), with_parts=False)
            if ended := {kind: outcome for kind, outcome in found.items() if outcome in ENDS}:
                self._note_departure((namespace, name), self._cache.clock(), ended)

    def _note_cancellation(self, obj: Any) -> None:
        """Remember who cancels a job that others wait for, and why. A later job of its name clears that."""
        meta, summary = obj.metadata, obj.summary if type(obj) is Workload else None
        if all(owner.name != meta.name for owner in meta.owner_references):  # a part may have its job's name
            noted = cancellation_in(meta.annotations) if summary is None else summary.cancellation
            self._cancellations[meta.namespace, meta.name] = noted

    def _note_departure(self, name: Name, at: float, ended: dict[str, str]) -> None:
        self._departed[name] = at, ended
        if len(self._departed) > _MOST_DEPARTED:
            del self._departed[next(iter(self._departed))]

    def absent(self) -> list[tuple[Name, str]]:
        """Return the name and kind of each job that is waited for, does not exist, and was not seen to end."""
        found = [(name, kind) for name, kinds in self._absent.items() for kind, known in kinds.items() if not known]
        self.has_absent = bool(found)
        return found

    def recall(self, name: Name, kind: str, ended: dict[str, str], at: float) -> None:
        """Take the history's final answer for an entry of `absent`.

        `ended` maps the job's kind to Completed or Failed, and is empty if the history knows no such end. As with an
        end that the scheduler has seen, it counts only for the jobs that were created by the time `at`.
        """
        if kind not in self._absent.get(name, {}):
            return
        self._absent[name][kind] = True
        if ended and (name not in self._departed or self._departed[name][0] < at):
            self._note_departure(name, at, ended)
            self._note(name)

    def _forget_namespace(self, namespace: str) -> None:
        for job in [job for job in (*self.outcomes.names, *self._stale) if job.namespace == namespace]:
            self._dropped(job)
        for table in (self.waiting, self._cycles, self._faults, self._behind, self._suspended, self._behind_suspended):
            table.pop(namespace, None)
        self._untraced.discard(namespace)

    def _note(self, name: Name) -> None:
        self._stale.update(dict.fromkeys(self.outcomes.jobs(name)))
        if name in self._readers:
            self._changed.add(name)

    def _dropped(self, job: Job) -> None:
        if job.namespace in self.waiting:
            self._stale.pop(job, None)
            self._progress.dropped(job)
            self._changed.update(self.outcomes.index(job, set()))
            self._set_unmet(job, [])
            self._set_fault(job, None)
            self._note_suspended(job, [])

    # ---------------------------------------------------------------- judging

    @override
    def begin_session(self) -> None:
        """Check the dependencies of the jobs that have changed, and of the jobs that wait for those.

        A job with an unmet dependency is taken out of its queue, and a job whose dependencies are met is put back.
        """
        if not self.waiting:
            return
        changed = [*self._stale, *self._cache.cluster_state.touched.values()]
        origins, faults = dict["Job", Origin](), self._cache.cluster_state.object_faults
        for job in [job for job in dict.fromkeys(changed) if job.namespace in self.waiting]:
            with faults.isolate(job):
                origins[job] = Origin(self._cache, job)
                self._changed.update(self.outcomes.index(job, origins[job].names))
        readers = [job for name in sorted(self._changed) if self._is_news(name) for job in self._readers[name]]
        due = [name for name in self._gone_at if self._is_gone(name)]
        readers += [job for name in due for job in self._readers.get(name, {})]
        self._stale, self._changed = {}, set()
        for job in dict.fromkeys([*origins, *readers]):
            with faults.isolate(job):
                self._judge(job, origins.get(job) or Origin(self._cache, job))
        for name in due:
            del self._gone_at[name]
        for namespace in self.waiting.keys() - self._cycles.keys():
            cycles = self._cycles[namespace] = self._find_cycles(namespace)
            for job in list(self.waiting[namespace]):
                if job in cycles or (job.awaited is not None and job.awaited.message is messages.CIRCULAR):
                    with faults.isolate(job):
                        self._judge(job, Origin(self._cache, job))
        while self._untraced:
            self._trace_chains(self._untraced.pop())

    def _is_news(self, name: Name) -> bool:
        """Return whether some job depends on `name`, and the outcome for `name` has changed since the last call."""
        if name not in self._readers:
            return False
        before = self._read.get(name)
        self._read[name] = (
            self.outcomes.of(name, with_parts=True),
            self._departed.get(name),
            self.outcomes.is_suspended(name),
        )
        return self._read[name] != before

    def _judge(self, job: Job, origin: Origin) -> None:
        if not origin.after and (job.awaited is None or (not origin.tasks and _is_generated(job))):
            return  # without pods, the annotation of their template cannot be read
        progress = self._progress.load(job, origin)
        progress.started = progress.started or any(task.node_name for task in origin.tasks)
        why: Why | None = None
        unmet: dict[Dependency, Why] = {}
        try:
            for each in [] if progress.started else dependencies_in(origin.after):
                if each.text not in progress.met and (found := self._obstacle(job, origin, each, progress)):
                    unmet[each] = found
        except FieldError as error:
            why = messages.MALFORMED(flaw=error)
        self._set_unmet(job, list(unmet))
        self._note_suspended(job, list(unmet))
        if unmet:
            has_deadline = any(each.deadline for each in origin.owners)
            why = self._cycles.get(job.namespace, {}).get(job) or _summary(list(unmet.values()), has_deadline)
        is_passing = why is not None and why.message is messages.WAITS
        self._set_fault(job, None if is_passing else why)
        traced = self._behind.get(job.namespace, {}).get(job)
        if is_passing and traced is not None:
            why = messages.BEHIND(job=traced[0].target, cause=traced[1])
        if why is not None:
            progress.released = 0.0
        elif not (progress.released or progress.started):
            progress.released = self._cache.clock()
        job.released = progress.released
        job.created = max(job.created, job.released)
        self._progress.save(job, origin, progress)
        if why != job.awaited:
            self._tell(job, origin, why)
            self._hold(job, why)

    def _obstacle(self, job: Job, origin: Origin, wanted: Dependency, progress: Progress) -> Why | None:
        """Return why the dependency `wanted` is not met, or None if it is met.

        Also record in `progress` whether the dependency's job was seen, and whether the dependency was met.
        """
        found, name = self._outcomes_for(job, origin, wanted), (job.namespace, wanted.name)
        if found:
            self._absent.get(name, {}).pop(wanted.kind, None)
        elif not self._cache.options.is_silent:
            self.has_absent |= not self._absent.setdefault(name, {}).setdefault(wanted.kind, False)
        if len(set(found.values())) > 1:
            return messages.AMBIGUOUS(
                job=wanted.name, choices=" or ".join([f"{k}/{wanted.name}" for k in sorted(found)])
            )
        if found:
            outcome = next(iter(found.values()))
        elif self._cache.options.is_silent:  # a replay removes the jobs that have ended
            outcome = COMPLETED
        elif wanted.text in progress.seen:
            outcome = DELETED
        else:
            return messages.MISSING(job=wanted.target)
        if outcome == UNWATCHED:
            return messages.UNWATCHED(job=wanted.target)
        progress.seen.add(wanted.text)
        if outcome == GOES_ON or (wanted.takes_any_end and self._is_leaving(name, outcome)):
            note = self._suspension_text(job, wanted)
            return messages.WAITS(job=wanted.target, end="end" if wanted.takes_any_end else "succeed", others=note)
        if outcome != COMPLETED and not wanted.takes_any_end:
            exists = outcome != DELETED and bool(found.keys() & self.outcomes.of(name, with_parts=True).keys())
            remedy = "cancel that and submit it" if exists else "submit that"
            noted = self._cancellations.get(name, "") if outcome != FAILED else ""
            fate = _FATES[CANCELLED] + noted if noted else _FATES[outcome]
            return messages.UNSUCCESSFUL(job=wanted.target, fate=fate, remedy=remedy)
        progress.met.add(wanted.text)
        if name not in self._readers:
            self._absent.pop(name, None)
        return None

    def _suspension_text(self, job: Job, wanted: Dependency) -> str:
        """Return the remark that a dependency is suspended or waits behind a suspended job, or ""."""
        if self.outcomes.is_suspended((job.namespace, wanted.name), wanted.kind):
            return messages.IS_SUSPENDED.format(job=wanted.target)
        traced = self._behind_suspended.get(job.namespace, {}).get(job)
        if traced is None or traced[0] != wanted:
            return ""
        return messages.BEHIND_SUSPENDED.format(job=wanted.target, cause=traced[1])

    def _is_leaving(self, name: Name, outcome: str) -> bool:
        """Return whether jobs that wait for any end of the job `name` should wait a little longer, although it has
        ended.

        That is so while a job that did not succeed has terminating pods, which may still be saving their work. It is
        also so for `REPLACEMENT_S` after a deletion, because a job of the same name may yet replace the deleted job.
        """
        if outcome == COMPLETED or not (outcome == DELETED or self.outcomes.is_terminating(name)):
            return False
        self._gone_at.setdefault(name, self._cache.steady() + (REPLACEMENT_S if outcome == DELETED else 0.0))
        return not self._is_gone(name)

    def _is_gone(self, name: Name) -> bool:
        return self._gone_at[name] <= self._cache.steady() and not self.outcomes.is_terminating(name)

    def _outcomes_for(self, job: Job, origin: Origin, wanted: Dependency) -> dict[str, str]:
        """Return the outcomes of the jobs that the dependency `wanted` names, by kind.

        A job that was deleted before `job` was created does not count.
        """
        name = job.namespace, wanted.name
        found = self.outcomes.of(name, with_parts=bool(wanted.kind))
        if name in self._departed:
            deleted, ended = self._departed[name]
            stamps = [each.metadata.creation_timestamp for each in origin.owners[:1]]
            if deleted >= min([job.created, *[stamp.timestamp() for stamp in stamps if stamp is not None]]):
                found |= {kind: each for kind, each in ended.items() if not self._is_back(name, kind, found)}
        return {kind: outcome for kind, outcome in found.items() if wanted.kind in ("", kind)}

    def _is_back(self, name: Name, kind: str, found: dict[str, str]) -> bool:
        """Return whether a job that had ended and was deleted has been created again under the same name and `kind`.

        `found` has the present outcomes for `name`, by kind. A PodGroup whose pods have all ended does not count as
        created again.
        """
        if kind in BY_PODS and found.get(kind) == GOES_ON:
            tasks = [task for job in self.outcomes.jobs(name, kind) for task in job.tasks.values()]
            return any(task.status not in TERMINATED for task in tasks)
        return found.get(kind, DELETED) != DELETED

    def _set_unmet(self, job: Job, unmet: list[Dependency]) -> None:
        waiting = self.waiting[job.namespace]
        if unmet == waiting.get(job, []):
            return
        self._untraced.add(job.namespace)
        if self._cycles.get(job.namespace) or not set(unmet) <= set(waiting.get(job, [])):
            self._cycles.pop(job.namespace, None)
        for name in {(job.namespace, each.name) for each in waiting.pop(job, [])}:
            del self._readers[name][job]
            if not self._readers[name]:
                del self._readers[name]
                self._read.pop(name, None)
                if all(each.name != name[1] for each in unmet):
                    self._absent.pop(name, None)
                    self._cancellations.pop(name, None)
        for each in unmet:
            waiting[job] = unmet
            self._readers.setdefault((job.namespace, each.name), {}).setdefault(job, []).append(each)

    def _set_fault(self, job: Job, why: Why | None) -> None:
        faults = self._faults.setdefault(job.namespace, {})
        if why != faults.get(job):
            self._untraced.add(job.namespace)
            if why is None:
                del faults[job]
            else:
                faults[job] = why

    def _note_suspended(self, job: Job, unmet: list[Dependency]) -> None:
        suspended = self._suspended.setdefault(job.namespace, {})
        first = next(
            (each.target for each in unmet if self.outcomes.is_suspended((job.namespace, each.name), each.kind)), ""
        )
        if first != suspended.get(job, ""):
            self._untraced.add(job.namespace)
            if first:
                suspended[job] = first
            else:
                del suspended[job]

    def _trace_chains(self, namespace: str) -> None:
        """Update the reasons of the jobs that wait, directly or through other jobs, for a job that is stuck.

        A job is stuck if one of its own dependencies is suspended, or has a problem that will not pass by itself, such
        as having failed.
        """
        faults = {job: _as_cause(job, why) for job, why in self._faults.get(namespace, {}).items()}
        changed: list[Job] = []
        for table, causes in [(self._behind, faults), (self._behind_suspended, self._suspended.get(namespace, {}))]:
            before, behind = table.get(namespace, {}), self._trace(namespace, causes)
            table[namespace] = behind
            changed += [job for job in before | behind if before.get(job) != behind.get(job)]
        for job in dict.fromkeys(changed):
            if job in self.waiting[namespace]:
                self._judge(job, Origin(self._cache, job))

    def _trace(self, namespace: str, causes: dict[Job, str]) -> dict[Job, tuple[Dependency, str]]:
        """Find the jobs that wait for a stuck job, directly or through other jobs.

        `causes` maps each stuck job to a text that says why it is stuck. Return a map from each waiting job to (the
        job's own dependency that leads to a stuck job, the text of the nearest stuck job).
        """
        behind: dict[Job, tuple[Dependency, str]] = {}
        followed: set[tuple[str, str]] = set()  # many jobs can share a name, as the steps of a workflow do
        stuck = deque(causes.items())
        while stuck:
            job, cause = stuck.popleft()
            for kind, name in sorted(self.outcomes.names.get(job, set()) - followed):
                followed.add((kind, name))
                for reader, entries in self._readers.get((namespace, name), {}).items():
                    if reader in causes or reader in behind:
                        continue
                    if named := [each for each in entries if each.kind in ("", kind)]:
                        behind[reader] = named[0], cause
                        stuck.append((reader, cause))
        return behind

    def _find_cycles(self, namespace: str) -> dict[Job, Why]:
        """Return the jobs of a namespace that are in a dependency cycle, each with a reason that names the cycle."""
        waiting = self.waiting[namespace]
        # Edges lead from each job to its dependencies, and from each dependency to the jobs with that name. Direct
        # edges between jobs would be too many when many jobs share a name.
        graph: dict[Job | Dependency, Sequence[Job | Dependency]] = dict(waiting.items())
        for each in dict.fromkeys([each for unmet in waiting.values() for each in unmet]):
            graph[each] = self.outcomes.jobs((namespace, each.name), each.kind)
        found: dict[Job, Why] = {}
        for _ in range(_MOST_CYCLES):
            try:
                TopologicalSorter(graph).prepare()
                break
            except CycleError as error:
                cycle: list[Job] = [each for each in error.args[1][:0:-1] if not isinstance(each, Dependency)]
            cycle.append(cycle[0])
            names = [kind_and_name(job)[1] for job in cycle[:_MOST_NAMED]] + ["…"] * (len(cycle) > _MOST_NAMED)
            for job in cycle[1:]:
                found[job] = messages.CIRCULAR(cycle=" after ".join(names))
                del graph[job]
        return found

    def _hold(self, job: Job, why: Why | None) -> None:
        """Take a job out of its queue for the reason `why`. If `why` is None, put the job back into its queue.

        A job that was denied its queue is not moved here. `QueueAccess` handles that job next.
        """
        job.awaited = why
        if job.named_queue and not job.denial:
            self._cache.groups.place_in_queue(job, job.named_queue)
        if why is not None:
            self._cache.accounting.set_phase(job, "Pending")
        self._cache.accounting.touch(job)

    def _tell(self, job: Job, origin: Origin, why: Why | None) -> None:
        send, about = self._cache.outbox.send, reference_of(job)
        if origin.owners and job.derived is None:
            owner, meta = origin.owners[0], origin.owners[0].metadata
            about = Reference(kinds.BY_NAME[owner.source].kind, meta.namespace, meta.name, meta.uid, owner.api_version)
        if why is None:
            send(Event(about, "Normal", REASON_DEPENDENCIES_MET, "it no longer waits for other jobs"))
        else:
            send(
                Event(about, "Normal" if why.message is messages.WAITS else "Warning", REASON_DEPENDENCY, why.sentence)
            )


def _is_generated(job: Job) -> bool:
    return job.obj is not None and is_generated(job.name, job.obj.metadata)


def _as_cause(job: Job, why: Why) -> str:
    """Return the reason `why` a job waits, reworded for the messages of other jobs that depend on this job."""
    name, wording = kind_and_name(job)[1], None if why.message is None else messages.AS_CAUSE.get(why.message)
    return f"{name}: {why.sentence}" if wording is None else wording.format(name=name, **why.facts)


def _summary(obstacles: list[Why], has_deadline: bool) -> Why:
    """Return one reason that sums up a job's unmet dependencies.

    If some of the `obstacles` will not resolve by themselves, return the first such obstacle. Otherwise the reason
    names one dependency and counts the others. A suspended dependency is named in preference.

    With `has_deadline`, the reason also warns that the Job's `activeDeadlineSeconds` run while it waits.
    """
    for why in obstacles:
        if why.message is not messages.WAITS:
            return why
    others = f", and for {counted(len(obstacles) - 1, 'more job')}" if len(obstacles) > 1 else ""
    facts = next((why for why in obstacles if why.facts["others"]), obstacles[0]).facts
    why = messages.WAITS(**(facts | {"others": f"{facts['others']}{others}{messages.DEADLINE_RUNS * has_deadline}"}))
    why.context = f"{facts['job']}{facts['others']}"  # `logs` reads the PodGroup
    return why
