"""Waits for what is said about the state of a job."""

from tests.support.e2e.api import Obj
from tests.system.operators import manifests as m
from tests.system.operators.user import User
from vcsched.kube.keys import GROUP_MIN_MEMBER, QUEUE_NAME


def job(name: str, pods: int, is_annotated: bool = True, queue: str = "default", **spec: object) -> Obj:
    """Return an Indexed Job, of which each pod fills one of the 4 nodes."""
    annotations = {QUEUE_NAME: queue} | ({GROUP_MIN_MEMBER: str(pods)} if is_annotated else {})
    spec["template"] = m.template(restartPolicy="Never") | {"metadata": {"annotations": annotations}}
    return m.manifest("batch/v1", "Job", name, completionMode="Indexed", parallelism=pods, completions=pods, **spec)


def said(user: User, line: str) -> str:
    return " ".join(user.vcsched(*line.split(), f"--daemon={user.environment.scheduler.healthz}").output.split())


def expect(user: User, line: str, *parts: str) -> None:
    user.wait(lambda: (text := said(user, line)) and all(part in text for part in parts))


def one_pod_vcjob(name: str) -> Obj:
    task = {"name": "main", "replicas": 1, "template": m.template(restartPolicy="Never")}
    return m.manifest("batch.volcano.sh/v1alpha1", "Job", name, tasks=[task])
