"""A stand-in for the admission plugin and the controller of ResourceQuotas. A namespace has at most one, for GPUs."""

from tests.system.week.cluster import manifests
from tests.system.week.judge.manifests import has_ended, requests_of
from tests.system.week.objects import GPU
from vcsched.simulator.storage.errors import ApiError

_RESOURCE = f"requests.{GPU}"


class Quotas:
    def __init__(self, api):
        self._api, self._hard = api, {}
        self._create, api.registry.create = api.registry.create, self._admit
        api.watch("v1", "Pod", self._pod_changed)

    def add(self, team, gpus):
        self._api.create(manifests.quota(team, gpus))
        self._hard[team] = gpus
        self._write_status(team)

    def _admit(self, resource, namespace, obj, **options):
        if resource.table == "pods" and namespace in self._hard and (asked := _gpus_of(obj)):
            amounts = {"requested": asked, "used": self._used(namespace), "limited": self._hard[namespace]}
            if asked + amounts["used"] > amounts["limited"]:
                numbers = ", ".join(f"{name}: {_RESOURCE}={gpus}" for name, gpus in amounts.items())
                raise ApiError(403, f"pods is forbidden: exceeded quota: gpus, {numbers}", reason="Forbidden")
        return self._create(resource, namespace, obj, **options)

    def _pod_changed(self, old, new):
        team = (new or old)["metadata"]["namespace"]
        if team in self._hard and (not old or not new or has_ended(new)):
            self._write_status(team)

    def _write_status(self, team):
        quota = self._api.get("v1", "ResourceQuota", "gpus", team)
        self._api.set_status(quota, hard=quota["spec"]["hard"], used={_RESOURCE: str(self._used(team))})

    def _used(self, team):
        pods = (pod for pod in self._api.list("v1", "Pod").values() if pod["metadata"]["namespace"] == team)
        return sum(_gpus_of(pod) for pod in pods if not has_ended(pod))


def _gpus_of(pod):
    return int(requests_of(pod["spec"]).get(GPU, 0))


def is_admitted(create, *arguments):
    """Call a function that creates pods, and return False if a quota has refused one."""
    try:
        create(*arguments)
    except ApiError as error:
        if error.code != 403:
            raise
        return False
    return True
