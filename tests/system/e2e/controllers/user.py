"""A user of one namespace, who also plays the scheduler and the kubelets, step by step."""

import json

from tests.support.controller_objects import obj
from tests.support.e2e.api import ApiError
from tests.support.e2e.controllers import wait
from vcsched.controllers import kinds
from vcsched.controllers.objects import at
from vcsched.kube.objects.kinds import Resource

EVENT = Resource("", "v1", "events", True, "Event")
QUOTA = Resource("", "v1", "resourcequotas", True, "ResourceQuota")
_BY_KIND = {(one.api_version, one.kind): one for one in (QUOTA, *vars(kinds).values()) if isinstance(one, Resource)}


class User:
    def __init__(self, api, namespace):
        self.api = api
        self.namespace = namespace
        self.create(obj(kinds.NAMESPACE, namespace))

    def request(self, method, resource, name="", body=None, subresource="", **query):
        path = resource.path(self.namespace, name, subresource)
        return self.api.call(self.api.request(method, path[1:], body, query=query))

    def create(self, made, **query):
        return self.request("POST", _BY_KIND[made["apiVersion"], made["kind"]], body=made, **query)

    def refusal(self, made):
        """Why the API server would refuse the object, or ""."""
        return self.failure(lambda: self.create(made, dryRun="All"))

    def failure(self, request):
        try:
            request()
        except ApiError as error:
            return json.loads(str(error).partition(": ")[2])["message"]
        return ""

    def get(self, resource, name):
        try:
            return self.request("GET", resource, name)
        except ApiError as error:
            if error.code != 404:
                raise
            return None

    def field(self, resource, name, *path):
        return at(self.get(resource, name), *path)

    def all(self, resource):
        return {one["metadata"]["name"]: one for one in self.request("GET", resource)["items"]}

    def patch(self, resource, name, patch, subresource="", **query):
        return self.request("PATCH", resource, name, patch, subresource, **query)

    def delete(self, resource, name, **query):
        return self.request("DELETE", resource, name, **query)

    def event(self, reason, about=""):
        """Wait for an event; returns its message."""
        selector = f"reason={reason}" + (f",involvedObject.name={about}" if about else "")
        path = EVENT.path("" if about else self.namespace)
        found = wait(
            lambda: self.api.call(self.api.request("GET", path[1:], query={"fieldSelector": selector}))["items"]
        )
        return " | ".join(one["message"] for one in found)

    def command(self, action, resource=kinds.JOB, name="j"):
        """Send a Command as vcctl does, and wait until it is consumed."""
        target = {"apiVersion": resource.api_version, "kind": resource.kind, "name": name, "controller": True}
        target |= {"uid": self.field(resource, name, "metadata", "uid"), "blockOwnerDeletion": True}
        meta = {"generateName": f"{name}-{action.lower()}-", "ownerReferences": [target]}
        self.create(obj(kinds.COMMAND, "") | {"metadata": meta, "action": action, "target": target})
        wait(lambda: not self.all(kinds.COMMAND))

    # ---------------------------------------------------------------- jobs

    def status(self, name="j"):
        return self.field(kinds.JOB, name, "status") or {}

    def until(self, phase, name="j"):
        wait(lambda: at(self.status(name), "state", "phase"), phase)
        return self.status(name)

    def pods(self):
        """UIDs by name."""
        return {name: pod["metadata"]["uid"] for name, pod in self.all(kinds.POD).items()}

    def group(self, name="j"):
        return self.get(kinds.POD_GROUP, f"{name}-{self.field(kinds.JOB, name, 'metadata', 'uid')}")

    def admit(self, name="j", phase="Inqueue"):
        self.patch(kinds.POD_GROUP, wait(lambda: self.group(name))["metadata"]["name"], {"status": {"phase": phase}})

    def start(self, job):
        """Submit a job and bring it to Running; returns the UIDs of the pods."""
        self.create(job)
        return self.run(job["metadata"]["name"])

    def run(self, name="j"):
        self.until("Pending", name)
        self.admit(name)
        for task in self.field(kinds.JOB, name, "spec", "tasks"):
            for index in range(task["replicas"]):
                self.set_pod(f"{name}-{task['name']}-{index}", "Running")
        self.until("Running", name)
        return self.pods()

    def set_pod(self, name, phase, exit_code=0, ready=True, restarts=0):
        """Wait for a pod, and report its state as a kubelet does."""
        pod = wait(lambda: self.get(kinds.POD, name))
        running = phase == "Running"
        state = {"running": {}} if running else {"terminated": {"exitCode": exit_code}}
        container = {"name": pod["spec"]["containers"][0]["name"], "image": "busybox", "imageID": "", "state": state}
        container |= {"ready": ready and running, "restartCount": restarts}
        self.patch(kinds.POD, name, {"status": {"phase": phase, "containerStatuses": [container]}}, "status")
