r"""Decodes the protobuf request bodies that some kubectl commands send, such as `create namespace` and `drain`.

All other requests, and all responses, are JSON. A body is the prefix `k8s\0` and an `Unknown` message, which wraps the
kind's name and the encoded object. Only the kinds that those commands send are known. The field numbers come from
Kubernetes' `generated.proto` files.
"""

import base64
from typing import Any

from vcsched.kube.protobuf import MAGIC, fields
from vcsched.simulator.storage.errors import ApiError
from vcsched.simulator.storage.store import Obj

# message -> field number -> (JSON name, type); a type is a scalar, a message, "[type]" or "{type}" for a map
_MESSAGES: dict[str, dict[int, tuple[str, str]]] = {
    "Unknown": {1: ("typeMeta", "TypeMeta"), 2: ("raw", "raw")},
    "TypeMeta": {1: ("apiVersion", "text"), 2: ("kind", "text")},
    "ObjectMeta": {
        1: ("name", "text"),
        2: ("generateName", "text"),
        3: ("namespace", "text"),
        5: ("uid", "text"),
        6: ("resourceVersion", "text"),
        11: ("labels", "{text}"),
        12: ("annotations", "{text}"),
        14: ("finalizers", "[text]"),
    },
    "Namespace": {1: ("metadata", "ObjectMeta")},
    "ServiceAccount": {1: ("metadata", "ObjectMeta")},
    "ConfigMap": {
        1: ("metadata", "ObjectMeta"),
        2: ("data", "{text}"),
        3: ("binaryData", "{bytes}"),
        4: ("immutable", "bool"),
    },
    "Secret": {
        1: ("metadata", "ObjectMeta"),
        2: ("data", "{bytes}"),
        3: ("type", "text"),
        4: ("stringData", "{text}"),
        5: ("immutable", "bool"),
    },
    "PriorityClass": {
        1: ("metadata", "ObjectMeta"),
        2: ("value", "int"),
        3: ("globalDefault", "bool"),
        4: ("description", "text"),
        5: ("preemptionPolicy", "text"),
    },
    "ResourceQuota": {1: ("metadata", "ObjectMeta"), 2: ("spec", "ResourceQuotaSpec")},
    "ResourceQuotaSpec": {1: ("hard", "{quantity}"), 2: ("scopes", "[text]")},
    "PodDisruptionBudget": {1: ("metadata", "ObjectMeta"), 2: ("spec", "PodDisruptionBudgetSpec")},
    "PodDisruptionBudgetSpec": {
        1: ("minAvailable", "int-or-text"),
        2: ("selector", "LabelSelector"),
        3: ("maxUnavailable", "int-or-text"),
    },
    "LabelSelector": {1: ("matchLabels", "{text}"), 2: ("matchExpressions", "[LabelSelectorRequirement]")},
    "LabelSelectorRequirement": {1: ("key", "text"), 2: ("operator", "text"), 3: ("values", "[text]")},
    "Job": {1: ("metadata", "ObjectMeta"), 2: ("spec", "JobSpec")},
    "JobSpec": {
        1: ("parallelism", "int"),
        2: ("completions", "int"),
        6: ("template", "PodTemplateSpec"),
        7: ("backoffLimit", "int"),
    },
    "Deployment": {1: ("metadata", "ObjectMeta"), 2: ("spec", "DeploymentSpec")},
    "DeploymentSpec": {1: ("replicas", "int"), 2: ("selector", "LabelSelector"), 3: ("template", "PodTemplateSpec")},
    "PodTemplateSpec": {1: ("metadata", "ObjectMeta"), 2: ("spec", "PodSpec")},
    "PodSpec": {2: ("containers", "[Container]"), 3: ("restartPolicy", "text")},
    "Container": {
        1: ("name", "text"),
        2: ("image", "text"),
        3: ("command", "[text]"),
        4: ("args", "[text]"),
        6: ("ports", "[ContainerPort]"),
    },
    "ContainerPort": {3: ("containerPort", "int")},
    "Eviction": {1: ("metadata", "ObjectMeta"), 2: ("deleteOptions", "DeleteOptions")},
    "DeleteOptions": {
        1: ("gracePeriodSeconds", "int"),
        2: ("preconditions", "Preconditions"),
        4: ("propagationPolicy", "text"),
        5: ("dryRun", "[text]"),
    },
    "Preconditions": {1: ("uid", "text"), 2: ("resourceVersion", "text")},
    "SelfSubjectAccessReview": {1: ("metadata", "ObjectMeta"), 2: ("spec", "AccessReviewSpec")},
    "AccessReviewSpec": {1: ("resourceAttributes", "ResourceAttributes")},
    "ResourceAttributes": {
        1: ("namespace", "text"),
        2: ("verb", "text"),
        3: ("group", "text"),
        4: ("version", "text"),
        5: ("resource", "text"),
        6: ("subresource", "text"),
        7: ("name", "text"),
    },
    "SelfSubjectRulesReview": {1: ("metadata", "ObjectMeta"), 2: ("spec", "RulesReviewSpec")},
    "RulesReviewSpec": {1: ("namespace", "text")},
}


def decode(body: bytes) -> Obj:
    """Decode a protobuf request body into its JSON form.

    Raises ApiError 415 for an unknown kind, and 400 for bad data.
    """
    if not body.startswith(MAGIC):
        raise ApiError(400, "the body is not in Kubernetes' protobuf form")
    try:
        outer = _message("Unknown", body[len(MAGIC) :])
        header = outer["typeMeta"]
        if header.get("kind") not in _MESSAGES:
            raise ApiError(415, f"protobuf is not understood for {header.get('kind')}; send JSON")
        return {**header, **_message(header["kind"], outer.get("raw", b""))}
    except (IndexError, KeyError, ValueError) as error:
        raise ApiError(400, f"the body is no protobuf message: {error}") from None


def _message(name: str, data: bytes) -> Obj:
    known = _MESSAGES[name]
    made: Obj = {}
    for number, value in fields(data):
        if number not in known:
            continue
        field, kind = known[number]
        if kind[0] == "[":
            made.setdefault(field, []).append(_value(kind[1:-1], value))
        elif kind[0] == "{":
            entry = dict(fields(value))
            made.setdefault(field, {})[_value("text", entry.get(1, b""))] = _value(kind[1:-1], entry.get(2, b""))
        elif value != b"" or kind in _MESSAGES:
            made[field] = _value(kind, value)
    return made


def _value(kind: str, value: Any) -> Any:
    match kind:
        case "text":
            return value.decode()
        case "bytes":
            return base64.b64encode(value).decode()
        case "raw":
            return value
        case "bool":
            return bool(value)
        case "int":
            return value - (1 << 64) if value >> 63 else value
        case "quantity":
            return dict(fields(value)).get(1, b"0").decode()
        case "int-or-text":
            parts = dict(fields(value))
            return parts.get(3, b"").decode() if parts.get(1) else parts.get(2, 0)
    return _message(kind, value)
