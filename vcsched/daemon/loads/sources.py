"""Reads the load of all nodes from Prometheus, its adapter or Elasticsearch (spec 02 §18, 06 §6.7).

A node is in the result only if the source has both its cpu and its memory. Missing data never counts as 0, and
a figure that is negative or not finite counts as missing.
"""

import math
from collections.abc import Callable, Mapping
from datetime import datetime
from urllib.parse import quote

import msgspec

from vcsched.conf.load_source import ADAPTOR, PROMETHEUS
from vcsched.kube.http import prometheus
from vcsched.kube.http.errors import ApiError
from vcsched.kube.http.plain import AnswerError, PlainClient, TransportError, unreadable
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.load import NodeLoad

Read = Callable[[str, float], bytes]
"""GETs a path of the API server, with a timeout in seconds."""

TIMEOUT_S = 60.0
_MOST_BYTES = 64 << 20
_MOST_HOSTS = 60_000  # below Elasticsearch's default limit of buckets

_CPU = 'clamp_min(100 - (avg by (instance) (rate(node_cpu_seconds_total{mode="idle"}[5m])) * 100), 0)'
_MEMORY = "100 * (1 - node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)"
_QUERY = (
    f'(label_replace(avg_over_time(({_CPU})[10m:30s]), "resource", "cpu", "", "") or '
    f'label_replace(max by (instance) (avg_over_time(({_MEMORY})[10m:30s])), "resource", "memory", "", ""))'
    " and on (instance) node_memory_MemTotal_bytes"  # the averages outlive an exporter that has stopped
)


def read_loads(section: Mapping[str, str], read: Read, now: float) -> dict[str, NodeLoad]:
    """Return the load of each node, by name, from the source that the configuration's `metrics` section names.

    The `section` must be valid. Raises `TransportError` or `AnswerError`.
    """
    if section["type"] == ADAPTOR:
        loads = _from_adaptor(read)
    else:
        verifies = section.get("tls.insecureSkipVerify") != "true"
        ask = _from_prometheus if section["type"] == PROMETHEUS else _from_elasticsearch
        loads = ask(section, verifies, now)
    return {name: load for name, load in loads.items() if 0 <= load.cpu < math.inf and 0 <= load.memory < math.inf}


def _decoded[T](answer: bytes, shape: type[T]) -> T:
    try:
        return msgspec.json.decode(answer, type=shape)
    except msgspec.DecodeError as error:
        raise unreadable(answer, error) from None


# ---------------------------------------------------------------- Prometheus


class _Sample(msgspec.Struct):
    metric: dict[str, str]
    value: tuple[float, str]


class _Vector(msgspec.Struct):
    result: list[_Sample]


class _QueryAnswer(msgspec.Struct):
    data: _Vector


def _host(instance: str) -> str:
    """Return a Prometheus `instance` without its port. An IPv6 address can have a port only if it is in brackets."""
    if instance.startswith("["):
        return instance[1:].partition("]")[0]
    return instance.partition(":")[0] if instance.count(":") == 1 else instance


def _from_prometheus(section: Mapping[str, str], verifies: bool, now: float) -> dict[str, NodeLoad]:
    """Query the node loads from Prometheus.

    The label `instance` must be the node's name or address, with or without a port.
    """
    client = PlainClient(TIMEOUT_S, _MOST_BYTES, verifies=verifies)
    answer = prometheus.query(client, section["address"], {"query": _QUERY})
    try:
        found = {
            (_host(sample.metric.get("instance", "")), sample.metric.get("resource")): float(sample.value[1])
            for sample in _decoded(answer, _QueryAnswer).data.result
        }
    except ValueError as error:
        raise unreadable(answer, error) from None
    return {
        name: NodeLoad(percent, found[name, "memory"], now)
        for (name, resource), percent in found.items()
        if resource == "cpu" and (name, "memory") in found
    }


# ---------------------------------------------------------------- Elasticsearch


class _Average(msgspec.Struct):
    value: float | None = None


class _Host(msgspec.Struct):
    key: str
    cpu: _Average
    mem: _Average


class _Hosts(msgspec.Struct):
    buckets: list[_Host] = []


class _Aggregations(msgspec.Struct):
    hosts: _Hosts = msgspec.field(default_factory=_Hosts)


class _SearchAnswer(msgspec.Struct):
    timed_out: bool
    aggregations: _Aggregations = msgspec.field(default_factory=_Aggregations)


def _from_elasticsearch(section: Mapping[str, str], verifies: bool, now: float) -> dict[str, NodeLoad]:
    index = quote(section.get("elasticsearch.index") or "metricbeat-*", safe="*,")
    user, password = section.get("elasticsearch.username", ""), section.get("elasticsearch.password", "")
    hosts = {
        "terms": {"field": section.get("elasticsearch.hostnameFieldName") or "host.hostname", "size": _MOST_HOSTS},
        "aggs": {
            "cpu": {"avg": {"field": "host.cpu.usage"}},
            "mem": {"avg": {"field": "system.memory.actual.used.pct"}},
        },
    }
    search = {"size": 0, "query": {"range": {"@timestamp": {"gte": "now-10m", "lt": "now"}}}, "aggs": {"hosts": hosts}}
    client = PlainClient(TIMEOUT_S, _MOST_BYTES, verifies=verifies, user=user, password=password)
    url = f"{section['address'].rstrip('/')}/{index}/_search"
    answer = _decoded(client.post(url, msgspec.json.encode(search)), _SearchAnswer)
    if answer.timed_out:
        raise AnswerError("the search timed out")
    return {
        host.key: NodeLoad(host.cpu.value * 100, host.mem.value * 100, now)
        for host in answer.aggregations.hosts.buckets
        if host.cpu.value is not None and host.mem.value is not None
    }


# ---------------------------------------------------------------- the custom metrics API


class _Named(msgspec.Struct):
    name: str


class _MetricValue(msgspec.Struct, rename="camel"):
    described_object: _Named
    timestamp: datetime
    value: str | float


class _MetricValues(msgspec.Struct):
    items: list[_MetricValue] | None


def _from_adaptor(read: Read) -> dict[str, NodeLoad]:
    cpu, memory = _metric(read, "node_cpu_usage_avg"), _metric(read, "node_memory_usage_avg")
    return {
        name: NodeLoad(percent, memory[name][0], min(measured, memory[name][1]))
        for name, (percent, measured) in cpu.items()
        if name in memory
    }


def _metric(read: Read, name: str) -> dict[str, tuple[float, float]]:
    """Return a custom metric of all nodes as (percent, unix time) by node. Fall back to v1beta1 for older adapters."""
    path = "/apis/custom.metrics.k8s.io/{}/nodes/*/" + name
    try:
        try:
            answer = read(path.format("v1beta2"), TIMEOUT_S)
        except ApiError as error:
            if error.status != 404:
                raise
            answer = read(path.format("v1beta1"), TIMEOUT_S)
        return {
            item.described_object.name: (float(exact(item.value)) * 100, item.timestamp.timestamp())
            for item in _decoded(answer, _MetricValues).items or ()
        }
    except (ApiError, TimeoutError) as error:
        raise TransportError(f"{name}: {str(error) or 'no answer in time'}") from None
    except QuantityError as error:
        raise AnswerError(f"{name}: {error}") from None
