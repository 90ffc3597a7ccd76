"""The API client of the scheduler and the controllers, served from memory instead of over HTTP."""

import json
from types import SimpleNamespace

from vcsched.kube.http.client import JSON, MERGE_PATCH, STRATEGIC_PATCH, Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.merge_patch import merge_patch
from vcsched.simulator.http.discovery import document
from vcsched.simulator.http.patch import strategic_merge
from vcsched.simulator.http.routes import route
from vcsched.simulator.storage import errors
from vcsched.simulator.storage.selectors import selector

_MERGES = {JSON: lambda _, new: new, MERGE_PATCH: merge_patch, STRATEGIC_PATCH: strategic_merge}


class MemoryClient(Client):
    """Lists have one page. Watches never end, and do not report that an object has left their selection."""

    def __init__(self, registry):
        super().__init__(SimpleNamespace(server="http://memory.invalid"))
        self._registry = registry

    async def request(self, method, path, body=None, content_type=JSON, params=None, *_options, **_more):
        if found := document(path, JSON, self._registry.custom):
            return json.dumps(found[0]).encode()
        try:
            target = route(path, dict(params or {}), self._registry.by_plural)
            return self._serve(method, target, json.loads(body or "{}"), _MERGES[content_type])
        except errors.ApiError as error:
            raise ApiError(error.code, error.reason, str(error)) from None

    def read(self, path, _timeout_s):
        """Get an object or a list at once, as questions do outside the session thread."""
        try:
            return self._serve("GET", route(path.partition("?")[0], {}, self._registry.by_plural), {}, None)
        except errors.ApiError as error:
            raise ApiError(error.code, error.reason, str(error)) from None

    def serves(self, api_version, kind):
        return (api_version, kind) in self._registry.by_kind

    async def lines(self, path, params, *_limits):
        target = route(path, params, self._registry.by_plural)
        table, version = self._registry.store.table(target.resource.table), int(params["resourceVersion"])
        selects = _selection(target)
        yield []
        while True:
            await table.changed(version)
            changes = table.since(version)
            version = changes[-1].version.rv
            yield [change.frame for change in changes if selects(change.version.obj)]

    def _serve(self, method, target, body, merge):
        registry, address = self._registry, (target.resource, target.namespace, target.name)
        match target.verb(method), target.subresource:
            case "list", "":
                stored, selects = registry.store.table(target.resource.table).objects.values(), _selection(target)
                items = b",".join(each.body for each in stored if selects(each.obj))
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


def _selection(target):
    """Return the test for a request's namespace and selectors."""
    fields = target.query.get("fieldSelector", "").replace("source=", "source.component=")  # as for a real Event
    if target.namespace:
        fields += f",metadata.namespace={target.namespace}"
    return selector(target.query.get("labelSelector", ""), fields) or (lambda _: True)
