"""An account of each job's time that follows the manual. It reads only the API server, and what the test has done."""

from math import inf

from tests.system.week.clock import HOUR, MINUTE

STOPPED, RUN_TIME = "vcsched.io/Stopped", "vcsched.io/RunTime"
SLACK_S = 3 * MINUTE  # sessions are a minute apart, and so are retries


class Time:
    """The time of one job, array task or notebook. It may end after `least_s` and must end after `most_s`."""

    def __init__(self):
        self.used_s = 0.0
        self.least_s = self.most_s = inf
        self.asked_s = self.ever_asked_s = 0.0
        self.excused_s = 0.0  # for faults, during which it cannot be ended or its time cannot be stored
        self.warned_at = self.stopped_at = None
        self.is_on_node = False

    def follow(self, default_s, max_s, asked_s, has_pods, clock_off_s):
        """Apply the queue's settings and the user's present request. A wrong clock may lengthen a new limit."""
        if default_s == inf:
            self.least_s = self.most_s = inf
            self.asked_s, self.warned_at = 0.0, None
        elif has_pods:
            self.asked_s = max(asked_s, self.asked_s if self.used_s else 0.0)
            self.ever_asked_s = max(asked_s, self.ever_asked_s)
            least_s, most_s = (min(max_s, max(default_s, each)) for each in (self.asked_s, self.ever_asked_s))
            notice_s = 0.0 if self.least_s == inf else HOUR  # a waiting job gets only the new limit
            before_s, self.least_s = self.least_s, self._applied(self.least_s, least_s, notice_s)
            earlier_s, self.most_s = self.most_s, self._applied(self.most_s, most_s, HOUR)
            if self.used_s and self.most_s < earlier_s:
                self.excused_s += min(abs(clock_off_s), earlier_s - self.most_s)
            if self.least_s > before_s + self.excused_s + SLACK_S:
                self.warned_at = None

    def _applied(self, before_s, limit_s, notice_s):
        return max(limit_s, min(before_s, self.used_s + max(limit_s, notice_s))) if self.used_s else limit_s


class Account:
    """`faults` has each broken promise. `blocked` says why nothing may be ended now, or is "".

    With `interfaces`, the states of jobs are checked too, and `states` has all that were seen.
    """

    def __init__(self, cluster, interfaces):
        self.faults, self.blocked = [], ""
        self.settings = {name: {} for name in ("lab", "a", "b")}  # "default" and "max", in seconds
        self.asked = {}  # by the name of a Job or vcjob
        self.times, self.ended, self.states = {}, [], set()
        self._interfaces = interfaces
        self._cluster, self._now = cluster, cluster.clock.now
        cluster.watch_pods(self._pod_changed)
        cluster.on_crash = self._crashed
        cluster.on_event = self._event

    def update(self):
        """Count the time since the last call, and read the jobs again. Call this before and after each change."""
        passed_s, self._now = self._cluster.clock.now - self._now, self._cluster.clock.now
        for time in self.times.values():
            time.used_s += passed_s * time.is_on_node
        for job in self._cluster.jobs.values():
            # No operator stops the stand-in of a notebook, so it begins a new session with each pod.
            if job.kind == "StatefulSet" and not job.pods:
                self.times.pop(job, None)
            elif job.kind != "ReplicaSet":
                time = self.times.setdefault(job, Time())
                time.is_on_node, has_pods = bool(job.placed), bool(job.placed or job.pending)
                if time.stopped_at is None:
                    asked_s = self.asked.get(job.array or job.name, 0.0)
                    time.follow(*self._limits(job.team), asked_s, has_pods, self._cluster.clock_off_s)

    def excuse(self, seconds):
        for time in self.times.values():
            time.excused_s += seconds

    def check_when_calm(self):
        """Check the promises that hold when nothing has gone wrong for some minutes."""
        self.update()
        for job, time in self.times.items():
            if time.stopped_at is None and job.placed and time.used_s > time.most_s + time.excused_s + SLACK_S:
                self._fault(job, f"outlives its limit of {time.most_s:.0f} s")
            if (
                time.stopped_at is not None
                and job.placed
                and self._now > time.stopped_at + time.excused_s + 2 * SLACK_S
            ):
                self._fault(job, "runs although it was stopped")
            if self._interfaces and job.kind != "StatefulSet" and job is job.tasks[0]:
                self._check_state(job, self._interfaces.states(job))

    def _check_state(self, job, states):
        self.states.update(states.values())
        if len(set(states.values())) > 1:
            self._fault(job, f"has several states: {states}")
        if "Completed" in states.values() and any(task.state != "Complete" for task in job.tasks):
            self._fault(job, "is called Completed")

    def _limits(self, team):
        own, parent = self.settings[team], self.settings["lab"]
        max_s = min(own.get("max", inf), parent.get("max", inf))
        return min(max_s, own.get("default", parent.get("default", inf))), max_s

    def _event(self, event):
        """Note a warning that the API server has."""
        if event.reason != "TimeLimitNear" or self._cluster.refused("POST", "/events"):
            return
        for job, time in self.times.items():
            names = [pod.obj["metadata"]["name"] for pod in job.pods]
            is_for_task = any(event.message.startswith(f"pod {name}:") for name in names)
            if is_for_task or (
                not event.message.startswith("pod ") and event.about.name.partition("-")[0] == (job.array or job.name)
            ):
                time.warned_at = time.warned_at or self._cluster.clock.now

    def _crashed(self):
        self.update()
        self.excuse(SLACK_S + max(0, -self._cluster.clock_off_s))  # a slow clock gives a job more time
        for job, time in self.times.items():
            if job.placed and not any(pod.condition(RUN_TIME).get("status") == "True" for pod in job.placed):
                time.most_s = max(time.most_s, time.used_s + max(time.most_s, HOUR))  # its limit counts as a new one
                time.excused_s += max(0, self._cluster.clock_off_s)

    def _pod_changed(self, pod, old):
        self.update()
        if not pod.condition(STOPPED) or pod not in pod.job.pods:
            return
        job, time = pod.job, self.times.setdefault(pod.job, Time())
        if time.stopped_at is not None:
            return
        time.stopped_at = self._now
        self.ended.append(job)
        if job.kind == "ReplicaSet":
            self._fault(job, "is a service, and was stopped")
        elif self.blocked:
            self._fault(job, f"was ended while {self.blocked}")
        elif time.used_s < time.least_s - MINUTE:
            self._fault(job, f"was ended before its limit of {time.least_s:.0f} s")
        elif time.warned_at is None or self._now - time.warned_at < MINUTE:
            self._fault(job, "was ended without a warning")

    def _fault(self, job, text):
        self.faults.append(f"{job.kind} {job.name}, after {self.times[job].used_s:.0f} s of running, {text}")
