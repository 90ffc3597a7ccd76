"""The metrics of Go's API client, of requests that a client of ours has sent."""

from vcsched.kube.http.tally import Tally
from vcsched.metrics.metrics import Metrics


def test_requests_are_shown_as_go_s_client_shows_them() -> None:
    tally, metrics = Tally("api:6443"), Metrics()
    for code, took_s in ((200, 0.02), (200, 0.7), (409, 100.0), (0, 0.001)):
        tally.add("POST", code, took_s)
    metrics.requests.show(*tally.figures)
    shown = metrics.exposition().decode().splitlines()

    assert 'rest_client_requests_total{code="200",host="api:6443",method="POST"} 2' in shown
    assert 'rest_client_requests_total{code="<error>",host="api:6443",method="POST"} 1' in shown
    duration = "rest_client_request_duration_seconds"
    for bound, count in (("0.005", 1), ("0.025", 2), ("1", 3), ("60", 3), ("+Inf", 4)):
        assert f'{duration}_bucket{{host="api:6443",verb="POST",le="{bound}"}} {count}' in shown
    assert f'{duration}_count{{host="api:6443",verb="POST"}} 4' in shown
