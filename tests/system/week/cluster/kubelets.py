"""A stand-in for the kubelets, and for the programs in their pods."""

from functools import partial

from tests.system.week.clock import HOUR, stamp

_SHUTDOWN_S = 20
_CRASH_AFTER_S = 20


class Kubelets:
    """Pods start as soon as they are bound. Nothing starts or ends on the nodes in `silent`."""

    def __init__(self, api, clock, job_controller):
        self.silent = set()
        self._api, self._clock = api, clock
        self.run_pods_of(job_controller)

    def run_pods_of(self, controller):
        controller.watch_pods(self._pod_changed)

    def end(self, pod, phase, **status):
        if pod.node not in self.silent and pod in pod.job.pods:
            self._api.set_status(pod.obj, {"Ready": "False"}, phase=phase, **status)
            if pod.is_terminating:
                self._api.delete(pod.obj)

    def _pod_changed(self, pod, old):
        if pod.node != old["spec"].get("nodeName") and pod.node not in self.silent:
            ready = {"Ready": str(not pod.job.loads_s)}
            self._api.set_status(pod.obj, ready, phase="Running", startTime=stamp(self._clock.now))
            if pod.job.loads_s:
                self._clock.after(pod.job.loads_s, self._become_ready, pod)
        if pod.is_terminating and "deletionTimestamp" not in old["metadata"]:
            self._clock.after(_SHUTDOWN_S, self.end, pod, "Failed")
        if pod.obj["spec"].get("activeDeadlineSeconds") == 1 != old["spec"].get("activeDeadlineSeconds"):
            self._clock.after(_SHUTDOWN_S, partial(self.end, reason="DeadlineExceeded"), pod, "Failed")
        job = pod.job
        is_whole = sum(each.node not in self.silent for each in job.placed) == job.size
        if is_whole and not job.is_running:
            self._start(job)
        elif job.is_running and not is_whole:
            self._interrupt(job)

    def _become_ready(self, pod):
        if pod.node not in self.silent and pod in pod.job.placed:
            self._api.set_status(pod.obj, {"Ready": "True"})

    def _start(self, job):
        job.starts += 1
        job.running_since = self._clock.now
        if job.crashes:
            self._exit_after(_CRASH_AFTER_S, job, "Failed")
        else:
            self._exit_after(job.work_s, job, "Succeeded")

    def _interrupt(self, job):
        job.work_s -= (self._clock.now - job.running_since) // HOUR * HOUR
        job.running_since = 0
        if job.timeout_s:
            self._exit_after(job.timeout_s, job, "Failed")

    def _exit_after(self, seconds, job, phase):
        """End all ranks after a time, unless the job starts or is interrupted before then."""
        state = job.starts, job.is_running

        def end_ranks():
            if (job.starts, job.is_running) == state:
                for pod in job.placed:
                    self.end(pod, phase)

        self._clock.after(seconds, end_ranks)
