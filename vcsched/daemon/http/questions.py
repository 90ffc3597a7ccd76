"""The HTTP routes for questions about the cluster.

- `/explain`: why something waits.
- `/queues`: what each queue holds.
- `/plan`: what a change would do.
- `/when`: how long a job will wait.
- `/record`: starts a recording.

Anybody may ask from this machine or pod, which includes `kubectl port-forward`. Other callers need a token. They see a
job if the token may list the jobs of its namespace. Other jobs appear only in totals (see the module `sight`).
"""

from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from typing import Any

import msgspec
from msgspec.structs import replace

from vcsched.answers.questions.questions import Failed
from vcsched.answers.questions.schema import AboutPod, AboutPodGroup, Ahead, Helps
from vcsched.answers.trials.branch import ForbiddenError, UnusableError
from vcsched.daemon.http.server import RETRY_AFTER, Asked, BusyError, Reply, Route
from vcsched.daemon.http.sight import See, Sight
from vcsched.formats import ANSWER
from vcsched.kube.http.errors import ApiError
from vcsched.kube.printable import printable
from vcsched.kube.reviews import UNKNOWN_TOKEN
from vcsched.kube.selector_text import parse_selector
from vcsched.kube.workloads.kinds import CREATORS
from vcsched.model.rules.selectors import problem

Ask = Callable[[str, Mapping[str, Any]], Awaitable[Any]]
"""Sends a question to the session thread and returns the answer, which is None for an unknown object.

Raises TimeoutError if no answer comes.
"""

_EXPLAIN = """\
give kind=podgroup, job or pod and key=NAMESPACE/NAME, kind=queue or node and key=NAME,
or kind=waiting and key=NAMESPACE, or no key for all namespaces
"""
_PLAN = """\
POST a manifest (namespace=NAME for what names none), POST a scheduler.conf with what=configuration,
POST a Queue with what=limits, give what=queue and share, or give what=nodes with drain or add
"""
_NO_ANSWER = "no answer in time: this replica does not lead, has just started, or is in a long session"


class Refused(Exception):
    """A question cannot be answered. The exception carries the message and the HTTP status for the client."""

    def __init__(self, text: str, status: int) -> None:
        super().__init__(text)
        self.reply = Reply(text if text.endswith("\n") else f"{printable(text)}\n", status)
        if status == 429:
            self.reply = self.reply._replace(headers=RETRY_AFTER)

    def reply_to(self, asked: Asked) -> Reply:
        """Return the error reply for a request.

        Requests through the API server's proxy get JSON, as their clients expect.
        """
        if not asked.is_proxied:
            return self.reply
        body = msgspec.json.encode({"message": str(self).strip()})
        return self.reply._replace(body=body, content_type="application/json")


def in_json(work: Callable[[Asked], Awaitable[Any]]) -> Route:
    """Return a route that sends the result of `work` as JSON, or an error reply if `work` raises `Refused`."""

    async def route(asked: Asked) -> Reply:
        try:
            return Reply(msgspec.json.encode(await work(asked)), content_type="application/json")
        except Refused as refused:
            return refused.reply_to(asked)

    return route


async def told(ask: Ask, question: str, args: Mapping[str, Any], unknown: str = "") -> Any:
    """Return the answer to a question, and turn every failure into `Refused` with a fitting HTTP status.

    If the answer is None and `unknown` is given, refuse with 404 and that message.
    """
    try:
        answer = await ask(question, args)
    except TimeoutError as error:
        raise Refused(str(error) or _NO_ANSWER, 503) from None
    except BusyError as error:
        raise Refused(str(error), 429) from None
    except UnusableError as error:
        raise Refused(str(error), 403 if isinstance(error, ForbiddenError) else 400) from None
    except RuntimeError as error:
        raise Refused(str(error), 500) from None
    if isinstance(answer, Failed):
        raise Refused(answer.reason, answer.status)
    if answer is None and unknown:
        raise Refused(unknown, 404)
    return answer


def question_routes(ask: Ask, see: See) -> Mapping[str, Route]:
    """Return the routes of all questions.

    They are `/explain?kind=…&key=…`, `/helps?key=…`, `/plan`, `/queues?resource=…`, `/when?key=…`, `/jobs`,
    `/nodes?by=…`, `/maintenance?start=…`, `/configuration` and `/record?seconds=…`.
    """

    async def explain(asked: Asked) -> Any:
        kind, key = asked.query.get("kind", ""), asked.query.get("key", "")
        namespace = _namespace(kind, key)
        if namespace is None:
            raise Refused(_EXPLAIN, 400)
        sight = await sight_of(asked, namespace, see)
        if kind == "waiting":
            return await told(ask, kind, {"key": key, "hidden": sight.hidden})
        args = {"kind": kind, "key": key, "owner": asked.query.get("owner", ""), "hidden": sight.hidden}
        answer = await told(ask, "explain", args, f"there is no {kind} {key}{_hint(kind, asked)}")
        if isinstance(answer, AboutPodGroup):
            answer = await _tried_out(ask, answer, sight, asked)
        elif isinstance(answer, AboutPod) and answer.group is not None:
            answer = replace(answer, group=await _tried_out(ask, answer.group, sight, asked))
        return answer

    async def helps(asked: Asked) -> Any:
        key = asked.query.get("key", "")
        if not (namespace := _namespace("podgroup", key)):
            raise Refused("give key=NAMESPACE/NAME of a PodGroup", 400)
        found = await _helps(ask, key, await sight_of(asked, namespace, see), asked)
        return {"formatVersion": ANSWER, **msgspec.to_builtins(found)}

    async def plan(asked: Asked) -> Any:
        args = _planned(asked)
        if args is None:
            raise Refused(_PLAN, 400)
        sight = await sight_of(asked, args.get("namespace", ""), see)
        return await told(ask, "plan", {**args, "hidden": sight.hidden})

    async def queues(asked: Asked) -> Any:
        sight, resource = await sight_of(asked, "", see), asked.query.get("resource", "")
        args = {"resource": resource, "hidden": sight.hidden}
        return await told(ask, "queues", args, f"no node has {resource or 'cpu'}")

    async def when(asked: Asked) -> Any:
        key = asked.query.get("key", "")
        namespace = _namespace("podgroup", key)
        if namespace is None:
            raise Refused("give key=NAMESPACE/NAME of a PodGroup or job", 400)
        await sight_of(asked, namespace, see)
        if owner := asked.query.get("owner"):
            with suppress(Refused):
                group = await told(ask, "explain", {"kind": "job", "key": key, "owner": owner})
                key = group.pod_group if group is not None else key
        answer = await told(ask, "when", {"key": key}, f"there is no podgroup or job {key}{_hint('job', asked)}")
        await told(ask, "estimated", answer)
        return answer

    async def jobs(asked: Asked) -> Any:
        args = {name: asked.query.get(name, "") for name in ("namespace", "queue", "state", "start", "waiting")}
        sight = await sight_of(asked, args["namespace"], see)
        unknown = f"there is no queue {args['queue']}; `vcsched queues` lists those that exist"
        return await told(ask, "listing", {**args, "selector": _selector(asked), "hidden": sight.hidden}, unknown)

    async def nodes(asked: Asked) -> Any:
        sight = await sight_of(asked, "", see)
        args = {"by": asked.query.get("by", ""), "selector": _selector(asked), "hidden": sight.hidden}
        return await told(ask, "capacity", args)

    async def maintenance(asked: Asked) -> Any:
        sight, start = await sight_of(asked, "", see), asked.query.get("start", "")
        if not (start.isdecimal() and len(start) < 20):
            raise Refused("give start=UNIX_TIME, and POST the names of the nodes", 400)
        args = {"start": int(start), "nodes": sorted(set(asked.body.split())), "hidden": sight.hidden}
        return await told(ask, "maintenance", args)

    async def configuration(asked: Asked) -> Any:
        return await told(ask, "configuration", {"hidden": (await sight_of(asked, "", see)).hidden})

    async def record(asked: Asked) -> Any:
        if (await sight_of(asked, "", see)).hidden:
            raise Refused("you may not list the jobs of all namespaces, which a recording has", 403)
        if asked.is_browser_get:  # a link or a prefetch must not start one
            raise Refused("a recording is started with POST, or with `vcsched record`", 405)
        seconds = asked.query.get("seconds", "")
        if not seconds.isdecimal():
            raise Refused("give seconds=NUMBER", 400)
        return {"formatVersion": ANSWER, "file": await told(ask, "record", {"seconds": seconds})}

    routes = explain, helps, plan, queues, when, jobs, nodes, maintenance, configuration, record
    return {f"/{work.__name__}": in_json(work) for work in routes}


def dump_route(ask: Ask) -> Route:
    """Return the route `/dump`, which sends the compressed cluster state.

    The route serves only callers on this machine, because no token's permissions cover the whole cluster state.
    """

    async def dump(asked: Asked) -> Reply:
        try:
            if asked.is_cross_origin or not asked.is_local:
                raise Refused("a dump is given only through a port-forward; use `vcsched bug-report`", 403)
            return Reply(await told(ask, "dump", {}), content_type="application/gzip")
        except Refused as refused:
            return refused.reply

    return dump


def _hint(kind: str, asked: Asked) -> str:
    """Return a text to append to the "not found" error for a pod or job.

    It says why an object that exists in the cluster may still be unknown to the scheduler.
    """
    if kind == "pod":
        return ", or another scheduler places it: see its spec.schedulerName"
    if kind != "job":
        return ""
    if (owner := asked.query.get("owner")) in CREATORS:
        return f"; a {owner} has no pods of its own: name one of its jobs, which `vcsched jobs` lists"
    return (
        ", or it has no pods of this scheduler: it may be suspended, have ended or failed to start, "
        "or have another spec.schedulerName; if its pods are refused, `kubectl describe` shows why"
    )


def _selector(asked: Asked) -> str:
    """Return the label selector in a request's query. Raises `Refused` if it is invalid."""
    text = asked.query.get("selector", "")
    try:
        flaw = problem(parse_selector(text))
    except ValueError as error:
        flaw = str(error)
    if flaw:
        raise Refused(flaw, 400)
    return text


async def _tried_out(ask: Ask, group: AboutPodGroup, sight: Sight, asked: Asked) -> AboutPodGroup:
    """Add the results of trials to the explanation of a waiting PodGroup.

    One trial finds the jobs that are ahead. If the query has `helps`, another trial finds the changes that would help.
    If a trial fails, return the explanation with the results so far.
    """
    if group.why is not None and (group.trouble is None or group.gang.statuses.get("pending")):
        with suppress(Refused):
            found = await told(ask, "ahead", {"key": group.pod_group})
            group = replace(group, ahead=msgspec.convert(found, Ahead | None))
            if "helps" in asked.query:
                group = replace(group, helps=await _helps(ask, group.pod_group, sight, asked))
    return group


async def _helps(ask: Ask, key: str, sight: Sight, asked: Asked) -> Helps:
    """Return the changes that would let a PodGroup start.

    If the request has the query parameter `trial`, do not wait for the simulation but return what is known so far. The
    client then polls with the same value.
    """
    args = {"key": key, "hidden": sight.hidden, "trial": asked.query.get("trial", "")}
    return msgspec.convert(await told(ask, "helps", args), Helps)


def _planned(asked: Asked) -> dict[str, str] | None:
    """Return the arguments of the question `plan` from a request, or None if the request is incomplete."""
    query = asked.query
    match query.get("what", "manifest"):
        case "manifest" if asked.body or "what" in query:
            return {
                "manifest": asked.body,
                "namespace": query.get("namespace") or "default",
                "for": query.get("for", ""),
            }
        case "configuration" | "limits" as what if asked.body:
            return {what: asked.body}
        case "queue":
            return {"share": query.get("share", "")}
        case "nodes":
            return {name: query.get(name, "") for name in ("drain", "add")}
    return None


def _namespace(kind: str, key: str) -> str | None:
    """Return the namespace that a question is about, "" for all namespaces, or None if `kind` or `key` is invalid."""
    name = key.partition("/")[2]
    match kind:
        case "podgroup" | "job" | "pod" if name and "/" not in name:
            return key.partition("/")[0]
        case "queue" | "node" if key and "/" not in key:
            return ""
        case "waiting" if "/" not in key:
            return key
    return None


async def sight_of(asked: Asked, namespace: str, see: See) -> Sight:
    """Return which namespaces the caller of a request may see, or raise `Refused`.

    A remote caller must be allowed to list jobs in `namespace`. If `namespace` is "", the caller must be allowed
    that in at least one namespace. Only the namespaces that have jobs are checked, plus one that the client may name in
    the query parameter `own`.
    """
    if asked.is_cross_origin:
        raise Refused("requests from pages of another origin are refused", 403)
    if asked.is_local:
        return Sight()
    if not asked.token:
        raise Refused("from elsewhere a bearer token is needed; kubectl port-forward needs none", 401)
    try:
        sight = await see(asked.token, namespace or asked.query.get("own", ""))
    except ApiError as error:
        if error.reason == UNKNOWN_TOKEN:
            raise Refused(error.message, 403) from None
        raise Refused(f"the API server could not review the token: {error}", 503) from None
    except TimeoutError as error:
        raise Refused(str(error) or _NO_ANSWER, 503) from None
    if sight is None or (namespace and namespace in sight.hidden):
        where = f"namespace {namespace}" if namespace else "any namespace that has some, nor of your context's"
        raise Refused(f"you may not list the jobs of {where}", 403)
    return sight
