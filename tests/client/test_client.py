"""`vcsched.client` against the embedded API server, a scheduler and a history.

tests/system/e2e has it on a real server.
"""

import asyncio
import io
import logging
import random
import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import timedelta
from types import SimpleNamespace

import pytest
import yaml
from click.testing import CliRunner

from tests.support.cli.scripted_logs import RUNS, WAITS, Script
from tests.support.cli.stage import (
    nothing_else,  # noqa: F401
    serve,  # noqa: F401
)
from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from tests.support.history.process import History
from vcsched.cli.main import main
from vcsched.client import (
    AccessError,
    Client,
    InvalidError,
    NotFoundError,
    RefusedError,
    UnavailableError,
    WaitTimeoutError,
)
from vcsched.client.logs import progress
from vcsched.kube import keys
from vcsched.simulator.cluster import ApiServer, Settings, kubeconfig
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World, with_runner

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """One node with 4 GPUs, whose pods run until they are deleted."""
    folder, world = tmp_path_factory.mktemp("client"), World()
    world.nodes(1, cpu=64, memory="64Gi", resources={keys.NVIDIA_GPU: 4})
    with ApiServer([*world.objects(), *with_runner()], Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        config = server.write_kubeconfig(folder / "kubeconfig")
        with closing(History(config, folder, f"sqlite:///{folder}/history.db")) as history:
            history.start()
            with as_installed(config, f"--history-url={history.url}") as daemon:
                yield SimpleNamespace(server=server, config=config, daemon=daemon.healthz)


@pytest.fixture
def client(site, monkeypatch):
    monkeypatch.setattr(progress, "POLL_S", 0.02)
    return Client(kubeconfig=site.config, daemon=site.daemon)


def template_of(site, job):
    (found,) = [each for each in site.server.objects("Job", "batch/v1") if each["metadata"]["name"] == job.name]
    return found["spec"]["template"]


def test_a_job_waits_is_explained_starts_and_is_cancelled_and_nothing_is_printed(client, capfd):
    first = client.submit(image="a", gpus=4, labels={"story": 1})
    assert client.wait(first, until="start").state == "Running"
    second = client.submit(image="a", gpus=2, pods=2, labels={"story": 1})

    with pytest.raises(WaitTimeoutError) as late:
        client.wait_all([first, second], until="start", timeout=timedelta(0))
    assert [each.state for each in late.value.results] == ["Running", "Pending"]
    why = wait(lambda: (found := client.explain(second)).helps and found)
    assert (why.state, bool(why.reason), why.message in str(why)) == ("Pending", True, True)
    listed = {each.job.name: each.state for each in client.jobs(selector="story=1")}
    assert listed == {first.name: "Running", second.name: "Pending"}

    client.cancel(first)
    assert client.wait(second.name, until="start").state == "Running"
    result = client.wait(first)
    assert (result.state, result.succeeded, result.exit_code) == ("Cancelled", False, None)
    assert client.explain(first).state == "Cancelled"
    assert {each.job: each.state for each in client.jobs(selector="story=1", ended=True)}[first] == "Cancelled"
    client.cancel(second)
    assert capfd.readouterr() == ("", "")


def test_it_makes_the_pods_that_the_command_makes(client, site, tmp_path):
    (script := tmp_path / "run.sh").write_text("#!/bin/sh\n#SBATCH --mem=2G\n#SBATCH --nodes=3\necho $A\n")
    line = f"submit --kubeconfig={site.config} --daemon={site.daemon} --dry-run --image a --name same --pods 2"
    line += f" --cpu 0.5 --time 90m -e A=$(b),c --label n=1 --shm-size 1Gi {script} --lr 0.1"
    expected = next(yaml.safe_load_all(CliRunner().invoke(main, line.split()).stdout))["spec"]["template"]

    job = client.submit(
        [script, "--lr", 0.1], image="a", name="same", pods=2, cpu=0.5, time=timedelta(hours=1.5),
        env={"A": "$(b),c"}, labels={"n": 1}, options=["--shm-size", "1Gi"],
    )  # fmt: skip

    made = template_of(site, job)
    for field in "command", "resources":
        assert made["spec"]["containers"][0][field] == expected["spec"]["containers"][0][field]
    assert {"name": "A", "value": "$$(b),c"} in made["spec"]["containers"][0]["env"]
    for field in "volumes", "activeDeadlineSeconds":
        assert made["spec"][field] == expected["spec"][field]
    assert (made["metadata"]["annotations"][keys.GROUP_MIN_MEMBER], made["metadata"]["labels"]["n"]) == ("2", "1")


def test_a_job_runs_after_another(client, site):
    first = client.submit(image="a")

    second = client.submit(image="a", after=[first])

    assert template_of(site, second)["metadata"]["annotations"][keys.AFTER] == f"job/{first.name}"
    assert client.logs(second) == {}


def test_a_job_is_not_taken_for_a_later_one_of_its_name(client, site):
    old = client.submit(image="a", name="twice")
    client.wait(old, until="start")
    wait(lambda: old in [each.job for each in client.jobs(ended=True)])
    client.cancel(old)
    new = client.submit(image="a", name="twice")

    for call in client.cancel, client.logs:
        with pytest.raises(NotFoundError):
            call(old)
    assert [each.state for each in client.wait_all([old, new], until="start")] == ["Cancelled", "Running"]


def test_the_random_numbers_and_the_input_of_the_program_are_left_alone(client, monkeypatch):
    monkeypatch.setattr("sys.stdin", stdin := io.StringIO("the program's own"))
    names = set()
    for command in ["bash"], ["python", "-u"]:
        random.seed(1)
        names.add(client.submit(command, image="a").name)
        assert random.random() == random.Random(1).random()

    assert (len(names), stdin.tell()) == (2, 0)


def test_it_works_in_a_running_event_loop_and_from_threads(client, caplog):
    def start(_=None):
        return client.wait(client.submit(image="a"), until="start").state

    async def as_in_a_notebook():
        with pytest.raises(WaitTimeoutError):
            client.wait(client.submit(image="a", gpus=5, options=["--force"]), timeout=0.05)
        return start()

    assert asyncio.run(as_in_a_notebook()) == "Running"
    assert [(each.name, each.levelno) for each in caplog.records] == [("vcsched.client", logging.WARNING)]
    with ThreadPoolExecutor(3) as threads:
        assert list(threads.map(start, range(3))) == ["Running"] * 3


@pytest.mark.parametrize(
    ("call", "error"),
    [
        (lambda client: client.submit("python train.py", image="a"), InvalidError),
        (lambda client: client.submit(None, image="a"), InvalidError),
        (lambda client: client.submit(["echo", None], image="a"), InvalidError),
        (lambda client: client.submit(image="a", options=None), InvalidError),
        (lambda client: client.submit(image="a", env={"A": None}), InvalidError),
        (lambda client: client.submit(image="a", env={"A=B": "c"}), InvalidError),
        (lambda client: client.submit(image="a", labels={"a": None}), InvalidError),
        (lambda client: client.submit(image="a", after=[None]), InvalidError),
        (lambda client: client.wait_all(None), InvalidError),
        (lambda client: client.submit(["-"], image="a"), InvalidError),
        (lambda client: client.submit(image="a", pods=0), InvalidError),
        (lambda client: client.submit(image="a", time=30), InvalidError),
        (lambda client: client.submit(image="a", script="absent.sh"), InvalidError),
        (lambda client: client.submit(image="a", options=["--dry-run"]), InvalidError),
        (lambda client: client.submit(image="a", options=["--help"]), InvalidError),
        (lambda client: client.submit(image="a", gpus=5), RefusedError),
        (lambda client: client.submit(image="a", queue="absent"), RefusedError),
        (lambda client: [client.submit(image="a", name="taken") for _ in range(2)], RefusedError),
        (lambda client: client.jobs(selector="a in"), InvalidError),
        (lambda client: client.wait("a/b/c"), InvalidError),
        (lambda client: client.wait(None), InvalidError),
        (lambda client: client.wait("t", until="never"), InvalidError),
        (lambda client: client.wait("t", timeout="2h"), InvalidError),
        (lambda client: client.wait_all("train"), InvalidError),
        (lambda client: client.logs("t", tail=-1), InvalidError),
        (lambda client: client.wait("absent"), NotFoundError),
        (lambda client: client.explain("job/absent"), NotFoundError),
        (lambda client: client.logs("absent"), NotFoundError),
        (lambda client: client.cancel("absent"), NotFoundError),
        (lambda _: Client(kubeconfig="absent"), InvalidError),
        (lambda _: Client(kubeconfig="absent"), AccessError),
        (lambda _: Client(namespace="a/b"), InvalidError),
        (lambda _: Client().jobs(), AccessError),
        (lambda _: Client().cancel("t"), AccessError),
    ],
)
def test_each_kind_of_error_has_its_class(client, call, error):
    with pytest.raises(error):
        call(client)


def test_an_error_names_the_argument_that_is_wrong(client):
    with pytest.raises(InvalidError, match=r"^options "):
        client.submit(["true"], image="a", options="--force")


def test_a_server_that_does_not_answer_is_unavailable(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{closed.getsockname()[1]}"
        (tmp_path / "config").write_text(kubeconfig(url))
        client = Client(kubeconfig=tmp_path / "config", daemon=url)

        for call in client.jobs, lambda: client.wait("t"), lambda: client.submit(image="a"):
            with pytest.raises(UnavailableError):
                call()


def test_logs_are_the_text_of_each_rank_and_do_not_wait_for_the_start(serve, tmp_path):  # noqa: F811
    def logs(*pods, **options):
        script = Script([("", *pods)], lambda pod, _: f"2026-01-01T00:00:01Z {pod}\t\x1b[2J\n")
        (tmp_path / "config").write_text(kubeconfig(serve(script)))
        return Client(kubeconfig=tmp_path / "config").logs("job/t", **options)

    assert logs(RUNS, RUNS) == {"0": "t-0\t\x1b[2J\n", "1": "t-1\t\x1b[2J\n"}
    assert list(logs(RUNS, RUNS, rank=1)) == ["1"]
    assert logs(WAITS, WAITS) == {}
