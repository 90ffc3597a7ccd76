"""Tracks one pod: what it requests, why it waits, and when and how it starts and ends."""

from collections.abc import Callable
from contextlib import suppress

import msgspec

from vcsched.history.collect import sessions
from vcsched.history.collect.catalogue import Catalogue
from vcsched.history.collect.gpus import devices_by_resource, gpu_type_of, gpus_of
from vcsched.history.collect.objects import DetailedPod, Terminated, seconds
from vcsched.history.records import DELETED, EVICTED, LOST_NODE, OPEN, Failure, JobRecord, RunRecord
from vcsched.kube import keys
from vcsched.kube.objects import PodCondition
from vcsched.kube.printable import printable
from vcsched.kube.workloads import kinds
from vcsched.kube.workloads.arrays import task_of
from vcsched.kube.workloads.failures import by_kind
from vcsched.kube.workloads.interruptions import was_interrupted
from vcsched.kube.workloads.references import controller_uid
from vcsched.kube.workloads.runs import REQUEUED, is_requeued
from vcsched.kube.workloads.status import STOP_REASONS, has_crashed, is_driver
from vcsched.kube.workloads.summary import cancellation_in
from vcsched.model import podflags
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.requests import pod_request
from vcsched.model.helper_jobs import helped_by
from vcsched.model.job_state import (
    CANCELLED,
    COMPLETED,
    FAILED,
    PENDING,
    RUNNING,
    UNKNOWN,
    Attempt,
    attempt_of,
    pod_state,
)
from vcsched.model.outages import tolerated_outage_s
from vcsched.model.work import unix_time

_LONGEST_TEXT, _LONGEST_OUTPUT = 500, 4096
_PULL_ERRORS = ("ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName")
_ONE_EVICTION_S = 60.0  # pods that ran together and go within this time are one eviction, unless for different jobs


def as_text(text: str) -> str:
    """Return a text from an API object in a form that the database can store.

    The text is truncated, and unprintable characters are escaped, because PostgreSQL refuses NUL.
    """
    return printable(text[:_LONGEST_TEXT])


def state_after(reason: str) -> str:
    """Return the state of a pod whose run has ended for `reason`, in the terms of `job_state.pod_state`."""
    return reason if reason in (COMPLETED, EVICTED, DELETED, UNKNOWN) else DELETED if reason == REQUEUED else FAILED


def _is_on_node(pod: DetailedPod) -> bool:
    """Return whether a scheduler has bound a pod or a kubelet has accepted it.

    `nodeName` alone is no proof, as any user can set it.
    """
    is_taken = pod.status.start_time is not None or pod.status.phase in ("Running", "Succeeded")
    return bool(pod.spec.node_name) and (is_taken or pod.condition(keys.POD_SCHEDULED) is not None)


def _has_exited(pod: DetailedPod) -> bool:
    """Return whether a kubelet has reported the end of all containers.

    The phase is no proof, because controllers also set it on a pod whose node is lost.
    """
    statuses = pod.status.container_statuses
    return bool(statuses) and all(each.state.terminated is not None for each in statuses)


def _has_crash(pod: DetailedPod, *, is_array: bool) -> bool:
    statuses = pod.status.container_statuses + pod.status.init_container_statuses
    if not any(each.state.terminated or each.last_state.terminated for each in statuses):
        return False  # this spares most pods the copy below
    parts = {"spec": {"restartPolicy": pod.spec.restart_policy}, "status": pod.status}
    return has_crashed(msgspec.json.decode(msgspec.json.encode(parts)), is_array=is_array)


class TrackedPod:
    """Tracks one pod of `job`, and records the pod's start, failure, eviction and end in `job.progress`.

    `run` is the record of the pod's time on a node. It is None until the pod is bound.
    """

    def __init__(self, job: JobRecord, role: str, run: RunRecord | None = None) -> None:
        self.job, self.role, self.run = job, role, run
        self.latest: DetailedPod | None = None  # while it runs, and only if the load of GPUs is read
        self.request: dict[str, float] = {}
        self.node_selector: dict[str, str] = {}
        self.gpus = run.gpus if run is not None else 0.0
        self.why: PodCondition | None = None
        self.missing_image = ""
        self.queue: str | None = None  # as the scheduler has recorded it
        self.is_leaving = False  # it has ended or is being deleted
        self.is_deleted = False
        self.is_helper = False  # see `Identity`
        self.has_crash = False  # see `job_state.Facts`
        self.cancellation = ""  # see `Summary`
        self.attempt: Attempt | None = None
        self._state = PENDING if run is None else RUNNING  # as the pod shows it
        self._controller = ""
        self._part: str | None = None
        self.is_safe_to_delete = False
        self.tolerated_s = 0.0  # how long it tolerates an unreachable node
        self._is_measured = run is not None
        self._is_stopped = False  # it was interrupted
        self._stop_reason = ""  # if a rule of its queue ends it
        self._is_driver = False
        self._session_end: Terminated | None = None  # how it ends if it is deleted
        self._checkpoint = self._disrupted = 0.0

    @property
    def is_running(self) -> bool:
        return self.run is not None and self.run.ended == OPEN

    @property
    def is_waiting(self) -> bool:
        return self.run is None and not self.is_leaving

    @property
    def state(self) -> str:
        """The pod's state, in the terms of `job_state.pod_state`. A recorded end knows more than the pod shows."""
        if self.run is None:
            return self._state if self.is_leaving else PENDING
        if self.is_running or (self._state == FAILED and not self.is_deleted):
            return self._state
        return state_after(self.run.reason)

    @property
    def has_part(self) -> bool:
        """Whether `part` has found a workload."""
        return self._part is not None

    def part(self, known: Catalogue) -> str | None:
        """Return the state that the pod's own Job or similar workload has last reported, or None if it has none."""
        workload = known.workloads.by_uid.get(self._controller)
        if (summary := known.summary(self._controller)) is not None and (workload is None or kinds.is_job(workload)):
            self._part = summary.state
        elif self._part not in (None, COMPLETED, FAILED):
            self._part = CANCELLED
        return self._part

    def update(self, pod: DetailedPod, known: Catalogue, job_of: Callable[[str], str], now: float) -> None:
        """Update the records from a new version of the pod.

        `job_of` maps an object's uid to its job's "namespace/name".
        """
        has_ended, is_deleted = pod.status.phase in ("Succeeded", FAILED), pod.metadata.deletion_timestamp is not None
        self.is_leaving, self.why = has_ended or is_deleted, pod.condition(keys.POD_SCHEDULED, "False")
        self._state, self.is_deleted, self.attempt = pod_state(pod), is_deleted, attempt_of(pod)
        self._controller, self.cancellation = controller_uid(pod.metadata), cancellation_in(pod.metadata.annotations)
        self.is_helper = self.is_helper or helped_by(known.controllers(pod)) is not None
        was_stopped = self._is_stopped
        self._is_stopped |= was_interrupted(pod)
        self.queue, self._is_driver = podflags.charged_queue(pod), is_driver(pod.metadata.labels)
        if self.run is None and _is_on_node(pod):
            self._start(pod, now)
        self._measure(pod, known)
        summary = known.summary(self.job.progress.owner)
        self.has_crash = not self.is_leaving and _has_crash(pod, is_array=bool(summary and summary.progress))
        if self.run is not None and keys.JUDGE_FAILURES in pod.metadata.annotations:
            self._note_output(self.run, pod)
        if (run := self.run) is None or not self.is_running:
            return
        if run.task is None and summary is not None and summary.tasks:
            run.task = task_of(pod.metadata.annotations, summary.tasks)
        if (stop := pod.condition(keys.STOPPED)) is not None and stop.reason in STOP_REASONS:
            self._stop_reason = STOP_REASONS[stop.reason]
            self._note_stop(run, min(now, seconds(stop.last_transition_time, now)))
        annotations = pod.metadata.annotations
        said = annotations.get(keys.SAFE_TO_FORCE_DELETE, annotations.get(keys.KUEUE_SAFE_TO_FORCE_DELETE))
        self.is_safe_to_delete, self.tolerated_s = said == "true", tolerated_outage_s(pod, is_unreachable=True)
        self._note_eviction(run, pod, job_of, now, was_stopped)
        if (self._is_stopped or run.cause) and (down := known.down_nodes.get(run.node)) is not None:
            self.lose(seconds(down.last_transition_time, self._disrupted))
        statuses = pod.status.container_statuses + pod.status.init_container_statuses
        missing = (each.image for each in statuses if each.state.waiting.reason in _PULL_ERRORS)
        self.missing_image = as_text(next(missing, ""))
        if not has_ended and (not is_deleted or self._session_end is None):  # what follows a stop says nothing
            self._session_end = sessions.end_if_stopped(pod)
        if has_ended:
            self._end_as_reported(run, pod, [end for each in statuses if (end := each.state.terminated)], now)
            if is_requeued(pod.status.conditions):
                self._note_requeue(run)
        elif crashes := [end for each in statuses if (end := each.last_state.terminated) and end.exit_code]:
            # With restartPolicy OnFailure no pod fails: its Job deletes it after some of these.
            self._note_failure(run, seconds(crashes[0].finished_at, now), crashes[0].reason, crashes[0].exit_code)

    def _note_output(self, run: RunRecord, pod: DetailedPod) -> None:
        """Record what is left of the output of a pod of `submit`, and whether its end has led to a further run.

        The kubelet copies the last 2 KiB of a failed container's log into its status.
        """
        if kept := pod.metadata.annotations.get(keys.KEPT_OUTPUT):
            self.job.kept_output = printable(kept[:_LONGEST_OUTPUT])
        for end in filter(None, (each.state.terminated for each in pod.status.container_statuses[:1])):
            if end.message and end.reason in ("Error", "OOMKilled"):
                run.last_lines = end.message[-_LONGEST_OUTPUT:].replace("\0", "")
        if not self.is_running and run.reason != REQUEUED and is_requeued(pod.status.conditions):
            self._note_requeue(run)

    def _note_requeue(self, run: RunRecord) -> None:
        """Take back the failure of a pod, because its job goes on in a further run."""
        progress, run.reason, run.cause = self.job.progress, REQUEUED, ""
        if run.ended >= progress.last_start:
            progress.failure, progress.peers, progress.stop_reason, progress.stopped = None, [], "", 0.0

    def lose(self, since: float) -> None:
        """Record that the pod ended because its node was lost at the time `since`. This replaces any other cause."""
        if self.run is not None:
            self.run.cause, self.run.beneficiary, self._disrupted = keys.REASON_NODE_LOST, "", since

    def end(self, at: float, reason: str) -> None:
        """Record that the pod ended at the time `at`, unless an end is already recorded.

        If the pod was being evicted and did not complete, the recorded reason is Evicted instead of `reason`.
        """
        run, progress = self.run, self.job.progress
        if run is not None:
            if not self.is_running:
                return
            at = run.ended = max(at, run.started)
            if self._stop_reason and reason != COMPLETED:
                reason, run.cause, run.beneficiary = self._stop_reason, "", ""
                self._note_stop(run, at)
                self._note_failure(run, at, reason, run.exit_code)
            if reason == DELETED and not run.cause and (end := self._session_end) is not None:
                reason, run.exit_code = as_text(end.reason or "Error") if end.exit_code else COMPLETED, end.exit_code
                if end.exit_code:
                    self._note_failure(run, at, reason, end.exit_code)
            reason = run.reason = EVICTED if run.cause and reason != COMPLETED else reason
            progress.succeeded += reason == COMPLETED and not self.is_helper
            if self._is_driver:
                progress.driver_reason = reason
            if reason == EVICTED:
                marked = max(run.started, min(at, self._disrupted or at))
                is_apart = run.started > progress.evicted or abs(marked - progress.evicted) > _ONE_EVICTION_S
                if is_apart or (run.beneficiary and progress.evicted_for not in ("", run.beneficiary)):
                    progress.evicted, progress.evicted_for = marked, run.beneficiary
                run.evicted = min(at, progress.evicted)
                run.lost_since = min(at, max(run.started, self._checkpoint, progress.checkpoint))
        if at >= progress.last_end:
            progress.last_end, progress.last_reason = at, reason

    def _start(self, pod: DetailedPod, now: float) -> None:
        job, meta, bound = self.job, pod.metadata, pod.condition(keys.POD_SCHEDULED)
        at = seconds((bound.last_transition_time if bound else None) or pod.status.start_time, now)
        at = max(job.submitted, min(now, at))
        self.run = RunRecord(
            uid=meta.uid, job=job.uid, namespace=job.namespace, pod=meta.name, role=self.role,
            node=pod.spec.node_name, started=at, is_tracked=True,
        )  # fmt: skip
        job.started, job.progress.last_start = min(at, job.started or at), max(at, job.progress.last_start)
        if (job.resumed or 0.0) < job.progress.evicted <= at:
            job.resumed = at

    def _measure(self, pod: DetailedPod, known: Catalogue) -> None:
        """Update the pod's recorded requests and GPUs.

        This is repeated until the pod leaves Pending, because the pod's claims may arrive after its bind.
        """
        if not (self.request and self._is_measured):
            with suppress(QuantityError):
                self.request, self.node_selector = pod_request(pod), pod.spec.node_selector
        if self.run is not None and (not self._is_measured or (self.run.devices is None and self.is_running)):
            self.run.devices = (self.run.devices or {}) | devices_by_resource(known, pod, self.request)
        if not self._is_measured:
            self.gpus = max(self.gpus, gpus_of(known, pod, self.request))
            if self.run is not None:
                # Outside queues only pods with accelerators are recorded, so a sum of CPUs would mislead.
                self.run.cpus = 0.0 if self.job.is_outside else self.request.get(keys.CPU, 0.0) / 1000
                self.run.gpus = self.gpus
                self.run.gpu_type = gpu_type_of(known, pod) if self.gpus else None
                self._is_measured = pod.status.phase != "Pending"

    def _note_stop(self, run: RunRecord, at: float) -> None:
        """Record that the pod's job is being stopped by a rule of its queue, such as a time limit.

        Do nothing if the job is an array that is not a gang. There the rule stops only this pod, and the job goes on.
        """
        if run.task is None or self.job.min_member > 1:
            progress = self.job.progress
            progress.stop_reason, progress.stopped = self._stop_reason, max(at, progress.stopped)

    def _note_eviction(
        self, run: RunRecord, pod: DetailedPod, job_of: Callable[[str], str], now: float, was_stopped: bool
    ) -> None:
        self._checkpoint = unix_time(pod.metadata.annotations.get(keys.LAST_CHECKPOINT, ""))
        if self.job.min_member > 1:
            self.job.progress.checkpoint = max(self._checkpoint, self.job.progress.checkpoint)
        if (target := pod.condition(keys.DISRUPTION_TARGET)) is None:
            run.cause, run.beneficiary = "the kubelet" if pod.status.reason == EVICTED else "", ""
            return
        if was_stopped and not run.cause and target.reason == keys.REASON_EVICTION_API:
            return  # a drain also marks the pods that are terminating already
        run.cause, self._disrupted = as_text(target.reason or target.type), seconds(target.last_transition_time, now)
        if podflags.makes_way(pod) and (ours := pod.condition(keys.EVICTED_FOR)) is not None:
            run.cause, run.beneficiary = as_text(ours.reason), job_of(ours.message) or run.beneficiary

    def _end_as_reported(self, run: RunRecord, pod: DetailedPod, ends: list[Terminated], now: float) -> None:
        times = [end.finished_at for end in ends if end.finished_at and end.finished_at.timestamp() > 0]
        conditions = [each for each in pod.status.conditions if each.type != keys.CHARGED_TO]  # it may follow the end
        times = times or [each.last_transition_time for each in conditions if each.last_transition_time]
        at = min(now, seconds(max(times, default=pod.status.start_time), now))
        if self._is_stopped or (run.cause and pod.status.phase == FAILED):
            self.end(at, DELETED)
            if run.cause in LOST_NODE and _has_exited(pod):  # without an exit code, the pod may still run
                run.exit_code = next((end.exit_code for end in ends if end.exit_code), 0)
            if self.job.progress.owner and "low on resource: memory" in pod.status.message:  # this can use a retry
                self._note_failure(run, run.ended, EVICTED, None)
        elif pod.status.phase == FAILED:
            crash = next((end for end in ends if end.exit_code), Terminated())
            run.exit_code = crash.exit_code or None
            self.end(at, as_text(pod.status.reason or crash.reason or "Error"))
            self._note_failure(run, run.ended, run.reason, run.exit_code)
        else:
            run.exit_code = 0
            self.end(at, COMPLETED)

    def _note_failure(self, run: RunRecord, at: float, reason: str, exit_code: int | None) -> None:
        """Record a pod's failure in its job's progress, so that the history can later say which pod failed first.

        Failures from before the job's latest restart are dropped. Of the failures with the same reason and exit code,
        only the two earliest are kept.
        """
        progress = self.job.progress
        new = Failure(run.pod, run.started, at, as_text(reason or "Error"), exit_code, run.task)
        if (old := progress.failure) is None or old.started < run.started >= old.at:
            progress.failure, progress.peers = new, []
            return
        known = [old, *progress.peers]
        is_of_earlier_attempt = run.started < old.started >= at
        if is_of_earlier_attempt or any(each.pod == new.pod for each in known):
            return
        known = sorted([*known, new], key=lambda each: (each.at, each.pod))
        kept = {each.pod for alike in by_kind(each.exit for each in known) for each in alike[:2]}
        progress.failure, *progress.peers = (each for each in known if each.pod in kept)
