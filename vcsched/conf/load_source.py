"""Checks the section `metrics` of scheduler.conf, which names the monitoring system that reports node loads.

See spec 06 §6.7.
"""

from collections.abc import Iterator, Mapping

from vcsched.conf.duration import parse_duration
from vcsched.conf.findings import did_you_mean

PROMETHEUS, ADAPTOR, ELASTICSEARCH = TYPES = ("prometheus", "prometheus_adaptor", "elasticsearch")
DEFAULT_INTERVAL_S = 30.0
_KEYS = (
    "type",
    "address",
    "interval",
    "tls.insecureSkipVerify",
    "elasticsearch.index",
    "elasticsearch.username",
    "elasticsearch.password",
    "elasticsearch.hostnameFieldName",
)


def interval_s(section: Mapping[str, str]) -> float:
    """Return the seconds between two queries for node loads, from the `metrics` section of scheduler.conf."""
    return _duration_s(section.get("interval", "")) or DEFAULT_INTERVAL_S


def is_usable(section: Mapping[str, str]) -> bool:
    """Return whether the `metrics` section has a known `type` and, if that type needs one, an HTTP(S) `address`."""
    kind = section.get("type")
    return kind == ADAPTOR or (kind in TYPES and section.get("address", "").startswith(("http://", "https://")))


def flaws(section: Mapping[str, str]) -> Iterator[str]:
    """Yield a sentence for each mistake in the `metrics` section of scheduler.conf."""
    for key in section:
        if key not in _KEYS:
            yield f'unknown key "{key}"{did_you_mean(key, _KEYS)}'
    kind = section.get("type", "")
    if kind and kind not in TYPES:
        yield f'type is "{kind}"{did_you_mean(kind, TYPES)}; no load is read unless it is one of {", ".join(TYPES)}'
    elif kind and not is_usable(section):
        yield f"no load is read from {kind}; set address to a URL that begins with http:// or https://"
    if "interval" in section and not _duration_s(section["interval"]):
        yield f'interval is "{section["interval"]}", not a duration such as 1m; the default 30s is used'


def _duration_s(text: str) -> float:
    try:
        return max(parse_duration(text), 0.0)
    except ValueError:
        return 0.0
