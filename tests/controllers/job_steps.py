"""Takes the controller of vcjobs through single steps."""

from vcsched.controllers.job import lifecycle, policies
from vcsched.controllers.job.spec import read_job
from vcsched.controllers.pods import JobPod

NOW = 1_000.0
ADMITTED = {"status": {"phase": "Inqueue"}}


def read(made, phase="Running", **status):
    meta = made["metadata"] | {"namespace": "n", "uid": "u"}
    return read_job(made | {"metadata": meta, "status": {"state": {"phase": phase}, **status}}, "volcano")


def pod(index=0, phase="Running", task="w", **fields):
    return JobPod(f"j-{task}-{index}", task, index, uid=f"{task}{index}", phase=phase, **fields)


def triggers(one, *pods, group="Running"):
    return [(t.action, t.target, t.due_s) for t in policies.triggers(one, pods, group, NOW, {})]


def step(one, *pods, group=ADMITTED, valid=True):
    return lifecycle.next_step(one, one.obj["status"], pods, group, NOW, valid)


def act(one, action, *targets):
    one.obj["status"] = lifecycle.apply_action(one, action, "why", NOW, targets)
    return one
