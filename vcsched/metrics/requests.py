"""Metrics of the I/O process's requests to the API server, under client-go's names (`rest_client_*`)."""

from collections.abc import Iterator, Mapping, Sequence
from itertools import accumulate

from prometheus_client.utils import floatToGoString

from vcsched.metrics.histograms import go_bound

_REQUESTS = "rest_client_requests_total"
_DURATION = "rest_client_request_duration_seconds"
_FAILED = "vcsched_failed_writes_total"
_FAILED_HEAD = (f"# HELP {_FAILED} Writes that were given up, by type and last status", f"# TYPE {_FAILED} counter")


class RequestMetrics:
    """The metrics of requests to the API server.

    `show` formats the latest counters as Prometheus text, and `text` returns the result.
    """

    def __init__(self) -> None:
        self._lines: tuple[str, ...] = _FAILED_HEAD

    def show(
        self,
        host: str,
        bounds_s: Sequence[float],
        ended: Mapping[tuple[str, str], int],
        took: Mapping[str, Sequence[int]],
        seconds: Mapping[str, float],
        failed_writes: Mapping[tuple[str, str], int] | None = None,
    ) -> None:
        """Replace the metrics with the I/O process's counters.

        - `ended`: the number of requests, by (method, status code).
        - `took`: the counts of the latency buckets, by method. `bounds_s` has the bounds of the buckets.
        - `seconds`: the total latency, by method.
        - `failed_writes`: the number of abandoned writes, by (type of write, status code).
        """
        failed = (failed_writes or {}).items()
        requests = [
            f'{_REQUESTS}{{code="{code}",host="{host}",method="{method}"}} {count}'
            for (method, code), count in ended.items()
        ]
        self._lines = (
            f"# HELP {_REQUESTS} Requests to the API server, by method and status",
            f"# TYPE {_REQUESTS} counter",
            *requests,
            f"# HELP {_DURATION} Duration of a request, without client-side queueing",
            f"# TYPE {_DURATION} histogram",
            *(line for verb in took for line in _histogram(host, verb, bounds_s, took[verb], seconds[verb])),
            *_FAILED_HEAD,
            *[f'{_FAILED}{{code="{code}",write="{write}"}} {count}' for (write, code), count in failed],
        )

    def text(self) -> str:
        """Return the series in the Prometheus text format."""
        return "".join(f"{line}\n" for line in self._lines)


def _histogram(host: str, verb: str, bounds_s: Sequence[float], took: Sequence[int], seconds: float) -> Iterator[str]:
    labels = f'host="{host}",verb="{verb}"'
    counts = list(accumulate(took))
    for most, count in zip((*bounds_s, float("inf")), counts, strict=True):
        le = go_bound(floatToGoString(most))  # type: ignore[no-untyped-call]
        yield f'{_DURATION}_bucket{{{labels},le="{le}"}} {count}'
    yield f"{_DURATION}_count{{{labels}}} {counts[-1]}"
    yield f"{_DURATION}_sum{{{labels}}} {floatToGoString(seconds)}"  # type: ignore[no-untyped-call]
