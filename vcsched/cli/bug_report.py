"""`vcsched bug-report`: versions, configuration, logs, metrics and a dump of an installation, in one archive."""

import io
import json
import os
import tarfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

import click

from vcsched.built import built
from vcsched.cli.common.command import Command
from vcsched.cli.common.options import CLUSTER, SCHEDULER_NAMESPACE
from vcsched.cli.text.known_safe import KnownSafe
from vcsched.client.access import leader
from vcsched.client.access.cluster import Cluster, connected, log_in
from vcsched.client.access.connection import current
from vcsched.client.access.failover import Request
from vcsched.client.errors import Error
from vcsched.kube.http.errors import ApiError, LoginError
from vcsched.kube.http.login import Login
from vcsched.kube.keys import APPLICATION
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, at, items, mapping

LOG_LINES = 20_000
_WAIT_S = 90.0
_OF_CONTAINERS = ("name", "image", "resources")
_OF_STATUS = frozenset((
    "phase", "reason", "conditions", "type", "status", "lastTransitionTime", "containerStatuses",
    "initContainerStatuses", "name", "imageID", "ready", "restartCount", "state", "lastState", "waiting", "running",
    "terminated", "exitCode", "signal", "startedAt", "finishedAt",
))  # fmt: skip
_OF_EVENTS = ("type", "reason", "count", "firstTimestamp", "lastTimestamp", "eventTime")
_PROGRAMS = ("scheduler", "controllers", "history")

Part = tuple[str, Callable[[], bytes]]
"""One file of the archive: its name, and a function that fetches its content."""


@click.command("bug-report", cls=Command, epilog="Example: vcsched bug-report --file report.tar.gz")
@click.option("--file", "path", type=click.Path(dir_okay=False), help="Default: vcsched-report-TIME.tar.gz.")
@click.option("--no-dump", is_flag=True, help="Leave out the cluster state, which names all jobs and nodes.")
@SCHEDULER_NAMESPACE
@CLUSTER
def bug_report(path: str | None, no_dump: bool) -> None:
    """Collect versions, configuration, logs, metrics and a dump of the cluster state in one archive.

    It has only values that are known to be no secret. What cannot be collected is listed in missing.txt.
    """
    home = current().home
    path = path or time.strftime("vcsched-report-%Y%m%d-%H%M%S.tar.gz")
    if os.path.lexists(path):
        raise click.UsageError(f"{printable(path)} exists; give another --file")
    try:
        login = log_in()
    except LoginError as error:
        raise click.ClickException(printable(f"{error}; check --kubeconfig and --context")) from None
    with connected(login) as cluster:
        pods = [pod for pod in items(cluster.request("GET", f"/api/v1/namespaces/{home}/pods"), "items") if _own(pod)]
        if not pods:
            raise click.ClickException(f"namespace {home} has no pod of vcsched; give --scheduler-namespace")
        files, missing = _fetched(_texts(cluster, home, pods, safe := KnownSafe()))
    if not no_dump:
        dump, failures = _fetched(iter([("dump.json.gz", partial(_dump, login, home))]))
        files, missing = files | dump, missing + failures
    _write(path, files | {"missing.txt": safe.message("".join(missing)).encode()})
    click.echo(f"wrote {printable(path)}; it names nodes, namespaces and jobs, so read it before you publish it")
    if missing:
        click.echo(f"Warning: missing.txt lists what could not be collected ({len(missing)})", err=True)


def _own(pod: Obj) -> Obj | None:
    """Return the container of a pod that runs the scheduler, the controllers or the history.

    Return None for a pod that is not vcsched's.
    """
    containers, labels = items(pod, "spec.containers"), mapping(pod, "metadata.labels")
    is_ours = labels.get(APPLICATION) == "vcsched" or labels.get("app") == "volcano-scheduler"
    return next((each for each in containers if each["name"] in _PROGRAMS), containers[0]) if is_ours else None


def _fetched(parts: Iterator[Part]) -> tuple[dict[str, bytes], list[str]]:
    """Fetch the files of the bug report.

    Return the content of each file by name, and an error line for each file that could not be fetched.
    """
    files, missing = {}, []
    for name, fetch in parts:
        click.echo(printable(f"collecting {name}"), err=True)
        try:
            files[name] = fetch()
        except (ApiError, Error) as error:
            missing.append(f"{name}: {' '.join(error.message.split())}\n")
    return files, missing


def _texts(cluster: Cluster, home: str, pods: list[Obj], safe: KnownSafe) -> Iterator[Part]:
    """Yield the files other than the dump. Flags and configurations come before the texts that may quote them."""

    def get(path: str, **query: str | int) -> bytes:
        return cluster.run(cluster.client.get(f"/api/v1/namespaces/{home}/{path}", query, _WAIT_S))

    def configuration(name: str) -> bytes:
        data = mapping(json.loads(get(f"configmaps/{name}")), "data")
        return "".join(f"# {key}\n{safe.configuration(text)}\n" for key, text in data.items()).encode()

    def events() -> bytes:
        return _json([_event(each, pods, safe) for each in items(json.loads(get("events")), "items")])

    def logged(pod: str, container: str, **query: str) -> bytes:
        text = get(f"pods/{pod}/log", container=container, tailLines=LOG_LINES, **query)
        return safe.log(text.decode(errors="replace")).encode()

    images = sorted({each["image"] for pod in pods for each in items(pod, "spec.containers")})
    versions = {"command": str(built()), "images": images}
    yield "versions.json", lambda: _json(versions | {"kubernetes": cluster.request("GET", "/version")})
    yield "pods.json", lambda: _json([_outline(pod, safe) for pod in pods])
    for name in sorted({name for pod in pods for name in _config_maps(pod)}):
        yield f"configuration/{name}.yaml", partial(configuration, name)
    yield "events.json", events
    for pod in pods:
        name, container = pod["metadata"]["name"], _own(pod) or {}
        log = partial(logged, name, container["name"])
        yield f"logs/{name}.log", log
        if any(each.get("restartCount") for each in items(pod, "status.containerStatuses")):
            yield f"logs/{name}.previous.log", partial(log, previous="true")
        yield f"metrics/{name}.txt", partial(_metrics, cluster.client.login, pod, container)


def _outline(pod: Obj, safe: KnownSafe) -> Obj:
    """Return those fields of a pod that are known to hold no secret.

    Annotations can contain a copy of the pod's environment variables, and a status message the end of its log. The
    command lines of sidecars are unknown.
    """
    containers = []
    for each in items(pod, "spec.containers"):
        line = {key: safe.arguments(each[key]) for key in ("command", "args") if key in each and each is _own(pod)}
        containers.append({key: each[key] for key in _OF_CONTAINERS if key in each} | line)
    meta = {"name": at(pod, "metadata.name"), "created": at(pod, "metadata.creationTimestamp")}
    return meta | {"node": at(pod, "spec.nodeName"), "containers": containers, "status": _status(pod.get("status"))}


def _status(value: Any) -> Any:
    """Return a pod's status, or a part of it, with only the fields in `_OF_STATUS`."""
    if isinstance(value, dict):
        return {key: _status(each) for key, each in value.items() if key in _OF_STATUS}
    return [_status(each) for each in value] if isinstance(value, list) else value


def _event(event: Obj, pods: list[Obj], safe: KnownSafe) -> Obj:
    """Return an event's reason, time and object, and its message if it is about one of the pods or their owners."""
    kind, name = at(event, "involvedObject.kind"), at(event, "involvedObject.name")
    is_ours = kind in ("Pod", "ReplicaSet", "Deployment") and any(
        f"{at(pod, 'metadata.name')}-".startswith(f"{name}-") for pod in pods
    )
    message = {"message": safe.message(event.get("message", ""))} if is_ours else {}
    return {"object": f"{kind}/{name}"} | {key: event[key] for key in _OF_EVENTS if key in event} | message


def _config_maps(pod: Obj) -> Iterator[str]:
    """Yield the names of the ConfigMaps that configure a pod.

    The ConfigMap of custom plugins is left out, because it holds source code.
    """
    for volume in items(pod, "spec.volumes"):
        if volume["name"].endswith("config") and (name := at(volume, "configMap.name")):
            yield name
    for word in (_own(pod) or {}).get("args", ()):
        if word.startswith("--configmap="):
            yield word.partition("=")[2]


def _metrics(login: Login, pod: Obj, container: Obj) -> bytes:
    ports = (each["containerPort"] for each in container.get("ports", ()) if each.get("name") == "metrics")
    port = next(ports, 8080 if at(pod, "metadata.labels.app") == "volcano-scheduler" else 8081)
    return _body(leader.ask_pod(login, pod, Request("GET", "/metrics", None, _WAIT_S), port, "its metrics enabled"))


def _dump(login: Login, home: str) -> bytes:
    return _body(leader.forwarded(login, home, Request("GET", "/dump", None, _WAIT_S)))


def _body(answer: tuple[int, bytes]) -> bytes:
    status, body = answer
    if status != 200:
        raise Error(f"{body[:500].decode(errors='replace')} (status {status})")
    return body


def _json(value: Any) -> bytes:
    return json.dumps(value, indent=2).encode() + b"\n"


def _write(path: str, files: dict[str, bytes]) -> None:
    """Write the archive so that only its owner can read it."""
    try:
        with (
            open(path, "xb", opener=partial(os.open, mode=0o600)) as file,
            tarfile.open(fileobj=file, mode="w:gz") as archive,
        ):
            for name, data in files.items():
                entry = tarfile.TarInfo(f"vcsched-report/{name}")
                entry.size, entry.mtime = len(data), int(time.time())
                archive.addfile(entry, io.BytesIO(data))
    except OSError as error:
        raise click.ClickException(printable(f"cannot write {path}: {error.strerror}; give another --file")) from None
