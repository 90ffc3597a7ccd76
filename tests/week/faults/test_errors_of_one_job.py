"""An error in any step that runs for each job stops only that job, and gives it an event.

The steps are found by watching a scenario, so a new feature is covered as soon as the scenario uses it. A step is a
function that gets a job from a caller that was not given that job itself.
"""

import sys
from contextlib import closing, contextmanager
from functools import cache
from pathlib import Path

import pytest

import vcsched
from tests.week.clock import HOUR, MINUTE
from tests.week.company.cluster import CompanyCluster
from tests.week.company.scenario import gpus
from vcsched.controllers.stop import StopController
from vcsched.kube import keys
from vcsched.model.job import Job

pytestmark = [pytest.mark.slow, pytest.mark.inside]

SOURCE = str(Path(vcsched.__file__).parent)
PLUGINS = """
actions: "enqueue, allocate, reclaim, preempt, backfill"
tiers:
- plugins:
  - name: priority
  - {name: gang, enablePreemptable: false, enableReclaimable: false}
  - {name: sla, arguments: {sla-waiting-time: 2m}}
  - name: conformance
  - name: pdb
  - name: cdp
  - name: reservation
- plugins:
  - name: overcommit
  - name: resourcequota
  - {name: fairshare, arguments: {fairshare.tenants: users}}
  - {name: drf, enablePreemptable: false}
  - name: predicates
  - SHARES
  - name: nodeorder
  - name: binpack
  - name: fragmentation
  - name: task-topology
  - name: network-topology-aware
"""
CONFS = {"capacity": "{name: capacity, enableHierarchy: true}", "proportion": "{name: proportion}"}
MECHANISM = (
    "JobFaults.",
    "Isolation.",
    "Guard.",
    "Session.isolate",
    "Session.guard",
    "Accounting.",
    "BlockedJobs.lift",
    "Lines.discard",
    "QueueRotation.again",
)
"""What the isolation itself is made of: it counts a job, marks it as changed, and puts it back in line."""
MONITORING, TOOL = sys.monitoring, 4


class InjectedError(Exception):
    pass


def play(conf):
    """Let the team `bad` use many features beside the team `good`. Return whether each job of `good` has started, and
    the events and pod conditions with their namespaces."""
    events = []
    with closing(CompanyCluster(PLUGINS.replace("SHARES", CONFS[conf]), period_s=HOUR)) as cluster:
        cluster.on_event = lambda event: events.append((event.about.namespace, event.message))
        cluster.watch_pods(lambda pod, _: events.append((pod.job.team, str(pod.condition("PodScheduled")))))
        for number in range(6):
            cluster.nodes.add(f"h{number}", "h100")
        cluster.nodes.add("a0", "a100")
        cluster.add_queue("good", gpus(h100=16))
        cluster.add_queue("bad", gpus(h100=32), capability={"": 32})
        cluster.add_quota("bad", 200)
        cluster.api.patch(cluster.queues()["bad"], {"spec": {"allowedNamespaces": ["bad"]}})
        limits = {keys.DEFAULT_TIME_LIMIT: "10m", keys.MAX_GPUS_PER_USER: "64", keys.PROTECTION_LIMIT: "1h"}
        cluster.annotate_queue("bad", limits)
        gang = cluster.submit("gang", "bad", gpus=8, size=2, model="h100", one_rack=True, force_delete=True)
        cluster.submit("next", "bad", gpus=1, is_deferred=True, after="gang")
        cluster.submit_vcjob("vcjob", "bad", gpus=2, size=2, is_protected=True)
        large = cluster.submit("large", "bad", gpus=8, size=4, model="h100")
        cluster.add_server("server", "bad", 2, budget={"minAvailable": 1}, gpus=1)
        good = [cluster.submit("first", "good", gpus=4, size=2)]
        cluster.run(5)
        for pod in gang.placed[:1]:
            cluster.nodes.fail(pod.node)
        cluster.run(11 * MINUTE)
        cluster.restart_scheduler()
        cluster.cancel(large)
        good.append(cluster.submit("second", "good", gpus=1, size=2))
        cluster.run(5)
        return [job.starts > 0 for job in good], events


@cache
def may_be_step(code):
    """Return whether a function of ours takes a job. One that catches errors itself, and a lambda, only call steps."""
    if not code.co_filename.startswith(SOURCE) or "job" not in code.co_varnames[: code.co_argcount]:
        return False
    catches = {"isolate", "guard", "FAULTS"}.intersection(code.co_names)
    return not (catches or code.co_name == "<lambda>" or code.co_qualname.startswith(MECHANISM))


def job_given_to(frame):
    """Return the job of the team `bad` that a possible step has as its parameter `job`, or None."""
    code = frame.f_code
    job = frame.f_locals["job"] if may_be_step(code) else None
    return job if isinstance(job, Job) and job.namespace == "bad" else None


def is_step(frame):
    job, caller = job_given_to(frame), frame.f_back
    while job is not None and caller is not None:
        if job_given_to(caller) is job:
            return False
        caller = caller.f_back
    return job is not None


@contextmanager
def at_each_call(callback, code=None):
    """Call back at the start of every Python function, or only of the one with this code."""
    MONITORING.use_tool_id(TOOL, __name__)
    try:
        MONITORING.register_callback(TOOL, MONITORING.events.PY_START, callback)
        if code is None:
            MONITORING.set_events(TOOL, MONITORING.events.PY_START)
        else:
            MONITORING.set_local_events(TOOL, code, MONITORING.events.PY_START)
        yield
    finally:
        MONITORING.free_tool_id(TOOL)
        MONITORING.restart_events()


def steps_of(conf):
    found = {}

    def note(code, _offset):
        if not may_be_step(code):
            return MONITORING.DISABLE
        if is_step(frame := sys._getframe(1)):
            found[code, frame.f_back.f_code] = None
        return None

    with at_each_call(note):
        assert play(conf)[0] == [True, True]
    return list(found)


def name_of(code):
    return f"{code.co_filename.removeprefix(SOURCE)}:{code.co_qualname}"


def harm_of(conf, step, caller, caplog):
    """Play with a step that fails for the team `bad` whenever `caller` calls it. Return what went wrong, or ""."""

    def fail(_code, _offset):
        if (frame := sys._getframe(1)).f_back.f_code is caller and is_step(frame):
            raise InjectedError

    caplog.clear()
    try:
        with at_each_call(fail, step):
            started, events = play(conf)
    except InjectedError:
        return "a session failed"
    if not all(started):
        return "another team's job did not start"
    lines = {r.getMessage() for r in caplog.records if "InjectedError" in r.getMessage()}
    if others := [each for each in lines if "bad/" not in each and "times more" not in each]:
        return others[0]
    told = {team for team, message in events if "InjectedError" in message}
    return "" if told == {"bad"} else f"events in {told}"


@pytest.mark.usefixtures("job_faults_expected")
def test_an_error_in_any_step_stops_only_its_job(caplog):
    """A step that both configurations have is tried in one."""
    steps = {step: conf for conf in CONFS for step in steps_of(conf)}
    harms = {(name_of(step[1]), name_of(step[0])): harm_of(conf, *step, caplog) for step, conf in steps.items()}

    assert {names: harm for names, harm in harms.items() if harm} == {}
    callers = {caller.partition(":")[2] for caller, _ in harms}
    assert callers >= {"TimeLimits.refresh", "Dependencies.refresh", "Gang.open", "UserCaps.follow", "write_statuses"}


def test_a_job_that_has_reached_its_time_limit_stays_stopped_after_a_restart(company_of, monkeypatch):
    """Without the controller `stop`, its pods are deleted, and their replacements have no record of the limit."""
    monkeypatch.setattr(StopController, "_pod_seen", lambda *_: None)
    cluster = company_of(2, a=8, b=8)
    cluster.annotate_queue("a", {keys.DEFAULT_TIME_LIMIT: "30m"})
    train = cluster.submit("train", "a", gpus=4, size=2)
    cluster.run(HOUR)

    cluster.restart_scheduler()

    assert cluster.starts(cluster.submit("other", "b", gpus=1), MINUTE)
    assert (train.starts, train.placed) == (1, [])
