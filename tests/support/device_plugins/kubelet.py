"""The kubelet's admission of a pod, with a check that each container gets the cards that were chosen for it."""

from collections.abc import Callable, Iterable

from tests.support.device_plugins import plugins
from tests.support.device_plugins.plugins import Answer, Share, limit, notes
from vcsched.simulator.fragments import Obj

Plugin = Callable[[Obj, list[Obj], str, int], Answer]

_PLUGINS: dict[str, Plugin] = {
    "volcano.sh/vgpu-number": plugins.vgpu,
    "volcano.sh/gpu-memory": plugins.gpu_share,
    "volcano.sh/gpu-number": plugins.gpu_share,
    "huawei.com/npu-core": plugins.mindcluster,
}


class WrongCards(Exception):
    """A container gets what was chosen for another one, or an entry is left that a later pod would get."""


def admit(pod: Obj, node: Obj, pods: Iterable[Obj]) -> dict[str, list[Share]]:
    """Call the plugins for each container of a bound pod, and return the shares by container. The plugins change the
    annotations of the node and of `pods`. Raises `AllocateFailed` or `WrongCards`."""
    served = {resource: plugin for resource, plugin in _PLUGINS.items() if resource in node["status"]["allocatable"]}
    for key in notes(node):
        if key.startswith("hami.io/node-register-"):
            served[key.replace("hami.io/node-register-", "huawei.com/")] = plugins.hami_ascend
    if not served:
        return {}
    name, given = pod["metadata"]["name"], {}
    neighbours = [each for each in pods if each["spec"].get("nodeName") == node["metadata"]["name"]]
    neighbours.sort(key=lambda each: (each["metadata"]["namespace"], each["metadata"]["name"]))
    for container in (*pod["spec"].get("initContainers", ()), *pod["spec"]["containers"]):
        for resource, plugin in served.items():
            if units := limit(container, resource):
                answer = plugin(node, neighbours, resource, units)
                if answer.pod is not pod or answer.container not in (None, container["name"]):
                    other = f"{answer.pod['metadata']['name']}/{answer.container or ''}"
                    raise WrongCards(f"{name}/{container['name']} gets the cards of {other}")
                given.setdefault(container["name"], []).extend(answer.shares)
    for key, text in notes(pod).items():
        if key.endswith("devices-to-allocate") and text.strip(";"):
            raise WrongCards(f"no container of {name} is given {text}")
    return given
