"""Trials, requests and recordings are bounded, and probes always get through."""

import asyncio
import gzip
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import aiohttp
import pytest

from tests.support.harness import SessionWorld
from vcsched.answers import recorder
from vcsched.answers.questions.questions import Failed
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials import branch
from vcsched.answers.trials.branch import Branch, UnusableError
from vcsched.answers.trials.manifest import ManifestError, read_manifest
from vcsched.daemon.http.asker import Asker
from vcsched.daemon.http.lanes import MOST_TRIALS
from vcsched.daemon.http.questions import question_routes
from vcsched.daemon.http.routes import health_routes, metrics_routes
from vcsched.daemon.http.server import MAX_BODY_BYTES, serve
from vcsched.kube.link import Link

ALIASES = "kind: Pod\napiVersion: v1\nmetadata: {name: p}\na0: &a0 [x, x]\n" + "".join(
    f"a{n + 1}: &a{n + 1} [{', '.join([f'*a{n}'] * 9)}]\n" for n in range(9)
)
JOB = "{kind: Job, apiVersion: batch/v1, metadata: {name: j}, spec: {parallelism: 10000, template: {spec: {a: %s}}}}"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "reason"),
    [
        (ALIASES, "more than 100,000 values, each alias written out"),
        ("&a {kind: List, items: [*a]}", "nested in itself"),
        ("- " * 2_000, "nested too deeply"),
        (f"{{kind: List, items: [&j {JOB % 1}{', *j' * 1_000}]}}", "at most 10,000 can be tried"),
        (JOB % ("x" * 20_000), "more than 64 MiB"),
        ("{kind: Pod, apiVersion: v1, metadata: [a]}", "a field has the wrong type"),
    ],
    ids=lambda value: value[:20],
)
def test_a_manifest_is_counted_before_it_is_expanded(text: str, reason: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(branch, "MEMORY_BYTES", 100 << 20)
    monkeypatch.setattr(branch, "CPU_S", 10)
    with pytest.raises(RuntimeError, match=f"{ManifestError.__name__}: .*{reason}"):
        Branch(lambda: read_manifest(text, "default", ("volcano",), {})).answer(300.0)


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="memory is limited on Linux only")
def test_a_trial_is_ended_at_its_memory_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(branch, "MEMORY_BYTES", 32 << 20)
    assert Branch(lambda: len(b"x" * (8 << 20))).answer(300.0) == 8 << 20
    with pytest.raises(UnusableError, match="more than 32 MiB of memory"):
        Branch(lambda: len([[number] for number in range(5_000_000)])).answer(300.0)


@pytest.mark.slow
def test_a_trial_is_ended_at_its_cpu_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(branch, "CPU_S", 1)
    with pytest.raises(UnusableError, match="more than 1 s of CPU time"):
        Branch(lambda: sum(1 for _ in iter(int, 1))).answer(300.0)


def served(link: Link) -> Any:
    """The daemon's routes, before a session thread that takes no question off the link."""
    asker = Asker(SimpleNamespace(runs_sessions=True, news=lambda: (0, 0.0), link=link))  # type: ignore[arg-type]
    routes = {**health_routes(list), **question_routes(asker.ask, asker.see), **metrics_routes(bytes)}
    return serve(routes, "127.0.0.1:0")


@pytest.mark.slow
@pytest.mark.parametrize(("path", "waiting"), [("/when?key=a/b", MOST_TRIALS), ("/explain?kind=node&key=n", 100)])
def test_waiting_questions_are_few_and_probes_get_through(path: str, waiting: int) -> None:
    async def play() -> None:
        server = await served(Link())
        async with aiohttp.ClientSession(f"http://{server.address}", connector=aiohttp.TCPConnector(limit=0)) as http:
            pending = {asyncio.ensure_future(http.get(path)) for _ in range(waiting + 1)}
            done, pending = await asyncio.wait(pending, return_when=asyncio.FIRST_COMPLETED)
            replies = [each.result() for each in done] + [await http.get(path) for _ in range(215 - waiting)]
            assert {(reply.status, reply.headers["Retry-After"]) for reply in replies} == {(429, "1")}
            async with aiohttp.ClientSession(f"http://{server.address}") as kubelet:
                assert [(await kubelet.get(probe)).status for probe in ("/healthz", "/readyz")] == [200, 200]
            assert sum(not each.done() for each in pending) == waiting
            for each in pending:
                each.cancel()

    asyncio.run(play())


def reply_to(method: str, path: str, **options: Any) -> tuple[int, str, int]:
    """Status, content type, and how many questions reached the session thread."""

    async def play() -> tuple[int, str, int]:
        link, asked = Link(), []
        link.put = lambda question: (asked.append(question), question.reply("file"))  # type: ignore[assignment]
        server = await served(link)
        headers = {name: value.replace("SELF", server.address) for name, value in options.pop("headers", {}).items()}
        async with aiohttp.request(method, f"http://{server.address}{path}", headers=headers, **options) as reply:
            found = reply.status, reply.headers["Content-Type"], len(asked)
        await server.close()
        return found

    return asyncio.run(play())


@pytest.mark.parametrize(
    ("method", "headers", "status"),
    [
        ("POST", {}, 200),
        ("GET", {}, 200),  # released commands ask like this
        ("POST", {"Origin": "http://SELF"}, 200),
        ("GET", {"Origin": "https://other.test"}, 403),
        ("POST", {"Origin": "http://127.0.0.1:1"}, 403),
        ("POST", {"Origin": "null", "Authorization": "Bearer token"}, 403),
        ("GET", {"Referer": "https://other.test/"}, 405),
        ("GET", {"Sec-Fetch-Site": "none"}, 405),
    ],
)
def test_no_foreign_page_starts_a_recording(method: str, headers: dict[str, str], status: int) -> None:
    assert reply_to(method, "/record?seconds=1", headers=headers)[::2] == (status, status == 200)


@pytest.mark.filterwarnings("ignore::ResourceWarning")
@pytest.mark.parametrize(
    ("body", "status"), [(b"x" * (MAX_BODY_BYTES + 1), 413), (b"\xff", 400)], ids=["long", "bytes"]
)
def test_a_body_that_cannot_be_used_is_refused(body: bytes, status: int) -> None:
    assert reply_to("POST", "/plan", data=body)[::2] == (status, 0)


@pytest.mark.parametrize(
    ("accept", "version"),
    [
        ("*/*", "0.0.4"),
        ("application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1", "0.0.4"),
        ("text/plain;version=1.0.0;escaping=allow-utf-8;q=0.2", "1.0.0"),
    ],
)
def test_metrics_have_a_format_that_the_scraper_accepts(accept: str, version: str) -> None:
    assert reply_to("GET", "/metrics", headers={"Accept": accept})[1] == f"text/plain; version={version}; charset=utf-8"


def record(world: SessionWorld, folder: Path) -> Any:
    world.nodes(1, cpu=1)
    world.session()
    return Recorder(str(folder)).begin(world.cache, world.scheduler, {"seconds": "60"})


def test_a_recording_is_closed_on_time_in_a_quiet_cluster(world: SessionWorld, tmp_path: Path) -> None:
    path = Path(record(world, tmp_path))
    world.cache.drain()
    world.now += 61
    world.cache.drain()
    assert b'"Node"' in gzip.decompress(path.read_bytes())


def test_recordings_are_bounded_one_by_one_and_together(
    world: SessionWorld, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    path = Path(record(world, tmp_path))
    monkeypatch.setattr(recorder, "MOST_BYTES", path.stat().st_size)
    monkeypatch.setattr(recorder, "MOST_BYTES_IN_ALL", path.stat().st_size)
    world.gang("later", cpu=1)
    world.session()
    assert world.bound("later") == 1
    assert b"later" not in gzip.decompress(path.read_bytes())

    refused = Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": "60"})
    assert isinstance(refused, Failed)
    assert "delete some first" in refused.reason
