"""The API client of the scheduler and the controllers, served from memory instead of over HTTP."""

import json
from types import SimpleNamespace

from vcsched.kube.http.client import JSON, MERGE_PATCH, STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.simulator.http.patch import merge_patch, strategic_merge
from vcsched.simulator.http.routes import route
from vcsched.simulator.storage import errors

_MERGES = {JSON: lambda _, new: new, MERGE_PATCH: merge_patch, STRATEGIC_PATCH: strategic_merge}


class MemoryClient(Client):
    """Lists have one page and no selectors, and watches never end."""

    def __init__(self, registry):
        super().__init__(SimpleNamespace(server="http://memory.invalid"))
        self._registry = registry

    async def request(self, method, path, body=None, content_type=JSON, *_options):
        try:
            return self._serve(method, route(path, {}), json.loads(body or "{}"), _MERGES[content_type])
        except errors.ApiError as error:
            raise ApiError(error.code, error.reason, str(error)) from None

    async def fresh(self, kind, namespace, name, by_list=False):
        return await super().fresh(kind, namespace, name)  # by a list, it would need a selector

    async def lines(self, path, params, *_limits):
        table, version = self._registry.store.table(route(path, {}).resource.table), int(params["resourceVersion"])
        yield []
        while True:
            await table.changed(version)
            changes = table.since(version)
            version = changes[-1].version.rv
            yield [change.frame for change in changes]

    def _serve(self, method, target, body, merge):
        registry, address = self._registry, (target.resource, target.namespace, target.name)
        match target.verb(method), target.subresource:
            case "list", "":
                items = b",".join(each.body for each in registry.store.table(target.resource.table).objects.values())
                return b'{"metadata":{"resourceVersion":"%d"},"items":[%s]}' % (registry.store.rv, items)
            case "get", "":
                return registry.get(*address).body
            case "create", "":
                return registry.create(target.resource, target.namespace, body).body
            case "create", "binding":
                return registry.bind(target.namespace, target.name, body).body
            case "update" | "patch" as verb, subresource:
                options = {"subresource": subresource, "patch": verb == "patch"}
                return registry.update(*address, lambda old: merge(old, body), **options).body
            case "delete", "":
                return registry.delete(*address, body).body
        raise NotImplementedError(f"{method} {target.target}")
