"""Kubeconfig files, merged and validated by the rules of client-go's `clientcmd`.

The loader of the official Python client differs from kubectl: the last `current-context` wins, `as` is ignored, and a
failing exec plugin is only logged. So the files are read here. Errors never quote a file's content, which is secret.
"""

import os
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import yaml
from msgspec.structs import replace

from vcsched import reading
from vcsched.kube import yaml_text
from vcsched.kube.http.errors import LoginError

MAX_BYTES = 16 << 20


class Cluster(msgspec.Struct, frozen=True, rename="kebab"):
    """An entry of `clusters`."""

    server: str = ""
    tls_server_name: str = ""
    insecure_skip_tls_verify: bool = False
    certificate_authority: str = ""
    certificate_authority_data: bytes = b""
    proxy_url: str = ""
    extensions: tuple[dict[str, Any], ...] = ()


class Variable(msgspec.Struct, frozen=True):
    """An environment variable of an exec plugin."""

    name: str
    value: str = ""


class Exec(msgspec.Struct, frozen=True, rename="camel"):
    """A command that prints an ExecCredential."""

    command: str
    api_version: str
    args: tuple[str, ...] = ()
    env: tuple[Variable, ...] = ()
    install_hint: str = ""
    provide_cluster_info: bool = False
    interactive_mode: str = ""


class User(msgspec.Struct, frozen=True, rename="kebab"):
    """An entry of `users`."""

    token: str = ""
    token_file: str = msgspec.field(default="", name="tokenFile")
    username: str = ""
    password: str = ""
    client_certificate: str = ""
    client_certificate_data: bytes = b""
    client_key: str = ""
    client_key_data: bytes = b""
    exec: Exec | None = None
    auth_provider: dict[str, Any] | None = None
    as_user: str = msgspec.field(default="", name="as")
    as_uid: str = ""
    as_groups: tuple[str, ...] = ()
    as_user_extra: dict[str, list[str]] = {}


class _Context(msgspec.Struct, frozen=True):
    cluster: str = ""
    user: str = ""
    namespace: str = ""


class Selection(NamedTuple):
    """A kubeconfig context, resolved to its cluster and user. File paths in `cluster` and `user` are absolute."""

    context: str
    cluster: Cluster
    user: User
    namespace: str = ""


_Files = list[tuple[Path, dict[str, Any]]]


def default_paths() -> str:
    """Return the kubeconfig that kubectl reads without `--kubeconfig`."""
    return os.environ.get("KUBECONFIG") or "~/.kube/config"


def existing(paths: str) -> list[Path]:
    """Return those files of a list like that in `KUBECONFIG` that exist."""
    return [path for name in paths.split(os.pathsep) if name and (path := Path(name).expanduser().absolute()).exists()]


def select(paths: str, context: str = "") -> Selection:
    """Read a kubeconfig, and return the cluster and user of `context`, or by default of the current context.

    `paths` is one file, or a list of files as in `KUBECONFIG`. Missing files are skipped. If several files set
    `current-context` or define the same name, the first file wins. Raises `LoginError`.
    """
    files = [(path.parent, _read(path)) for path in existing(paths)]
    if not files:
        raise LoginError("there is no such file")
    context = context or next((str(file["current-context"]) for _, file in files if file.get("current-context")), "")
    if not context:
        raise LoginError("current-context is not set")
    _, chosen = _entry(files, "context", context, _Context)
    folder, cluster = _entry(files, "cluster", chosen.cluster, Cluster)
    cluster = replace(cluster, certificate_authority=_beside(folder, cluster.certificate_authority))
    user = User()
    if chosen.user:
        folder, user = _entry(files, "user", chosen.user, User, User())  # kubectl goes on without an undefined user
        user = _with_absolute_paths(folder, user)
    if conflict := _conflict(cluster, user):
        raise LoginError(f'context "{context}": {conflict}')
    return Selection(context, cluster, user, chosen.namespace)


def read_bytes(path: str | Path) -> bytes:
    """Return the content of a kubeconfig or of a file that it names. Raises `LoginError`."""
    try:
        return reading.read_bytes(Path(path), MAX_BYTES)
    except reading.UnreadableError as error:
        raise LoginError(str(error)) from error


def _read(path: Path) -> dict[str, Any]:
    content = read_bytes(path)
    try:
        try:
            found = msgspec.json.decode(content)  # JSON may be indented with tabs, which PyYAML refuses
        except msgspec.DecodeError:
            found = next(yaml.load_all(content, yaml_text.Loader), None)
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        mark = getattr(error, "problem_mark", None)
        raise LoginError(f"{path.name} is not YAML" + (f" (line {mark.line + 1})" if mark else "")) from None
    if not isinstance(found, dict | None):
        raise LoginError(f"{path.name} is not a kubeconfig: it must be a map with clusters, users and contexts")
    return found or {}


def _entry[S: (Cluster, User, _Context)](
    files: _Files, noun: str, name: str, kind: type[S], default: S | None = None
) -> tuple[Path, S]:
    """Look up a context, cluster or user by name in the kubeconfig files. `noun` says which of the three.

    Return the folder of the first file that defines the name, and the definition. If no file does, use `default`, or
    raise `LoginError` if there is no default.
    """
    for folder, file in files:
        entries = file.get(f"{noun}s")
        for entry in entries if isinstance(entries, list) else ():
            if isinstance(entry, dict) and str(entry.get("name")) == name:
                try:
                    return folder, msgspec.convert(_without_nulls(entry.get(noun) or {}), kind)
                except msgspec.ValidationError as error:
                    raise LoginError(f'{noun} "{name}": {error}') from None
    if default is None:
        raise LoginError(f'{noun} "{name}" is not defined')
    return Path(), default


def _without_nulls(value: Any, depth: int = 2) -> Any:
    """Return a kubeconfig entry without its null fields, and without whitespace in its base64 `-data` fields.

    Go accepts both, and `kubectl config` itself writes `env: null`.
    """
    if not isinstance(value, dict) or not depth:
        return value
    return {
        key: "".join(item.split())
        if isinstance(item, str) and str(key).endswith("-data")
        else _without_nulls(item, depth - 1)
        for key, item in value.items()
        if item is not None
    }


def _beside(folder: Path, path: str) -> str:
    return str(folder / path) if path else ""


def _with_absolute_paths(folder: Path, user: User) -> User:
    plugin = user.exec
    if plugin is not None and os.sep in plugin.command:  # a bare name is looked up in PATH
        plugin = replace(plugin, command=_beside(folder, plugin.command))
    return replace(
        user,
        token_file=_beside(folder, user.token_file),
        client_certificate=_beside(folder, user.client_certificate),
        client_key=_beside(folder, user.client_key),
        exec=plugin,
    )


def _conflict(cluster: Cluster, user: User) -> str:
    """Return an error message for the first combination of kubeconfig fields that client-go refuses, or "" if there is
    none.
    """
    authority = cluster.certificate_authority or cluster.certificate_authority_data
    exclusive = (
        ("certificate-authority", cluster.certificate_authority, "its -data", cluster.certificate_authority_data),
        ("certificate-authority", authority, "insecure-skip-tls-verify", cluster.insecure_skip_tls_verify),
        ("client-certificate", user.client_certificate, "its -data", user.client_certificate_data),
        ("client-key", user.client_key, "its -data", user.client_key_data),
        ("token", user.token, "username", user.username or user.password),
        ("exec", user.exec, "auth-provider", user.auth_provider),
    )
    for first, has_first, second, has_second in exclusive:
        if has_first and has_second:
            return f"{first} and {second} are both set; remove one"
    if (user.client_certificate or user.client_certificate_data) and not (user.client_key or user.client_key_data):
        return "client-certificate is set without client-key"
    if (user.as_uid or user.as_groups or user.as_user_extra) and not user.as_user:
        return "as-uid, as-groups and as-user-extra need a user in `as`"
    return ""
