"""`logs` finds the output of a deleted job. tests/system/cluster has that on real volumes."""

# ruff: noqa: F811

import json
from urllib.parse import urlsplit

import pytest
from click.testing import CliRunner

from tests.support.cli.scripted_logs import Script, ended
from tests.support.cli.stage import serve  # noqa: F401
from vcsched.cli.main import main
from vcsched.client.logs import reading
from vcsched.simulator.cluster import kubeconfig
from vcsched.simulator.world import with_runner

PLACE = '{"formatVersion":1,"claims":{"/data":"ours"},"runAs":[7,8]}'
"""Version 1 of the annotation."""
RUNS = [{"uid": str(rank), "pod": f"gone-{rank}-abcde", "lastLines": f"first\n1%\rlast of {rank}\n"} for rank in (0, 1)]


class Reader(Script):
    """A cluster without the job `gone`, in which the Job that reads a volume ends with `code`."""

    def __init__(self, code, log):
        super().__init__([("Failed" if code else "Complete", ended(code))], lambda *_: log)
        self.created, self.is_deleted = None, False

    def __call__(self, request):
        path = urlsplit(request.path).path
        if path.endswith("vcsched-runner"):
            return 200, json.dumps(with_runner()[1]).encode()
        if request.command == "POST" and path.endswith("jobs"):
            self.created = json.loads(request.body)
        self.is_deleted |= request.command == "DELETE"
        if path.endswith(("pods", "jobs")) and not self.created:
            return 200, b'{"items": []}'
        return super().__call__(request)


@pytest.fixture
def logs(serve, tmp_path, monkeypatch):
    def run(line, reader, **recorded):
        (tmp_path / "config").write_text(kubeconfig(serve(reader)))
        monkeypatch.setattr(reading, "ask", lambda *_: {"uid": "old"} | recorded)
        return CliRunner().invoke(main, [f"--kubeconfig={tmp_path / 'config'}", "logs", *line.split()])

    return run


def test_a_pod_reads_the_volume_as_the_job_s_user_and_is_removed(logs):
    reader = Reader(0, "0 a\n1 b\n")

    done = logs("job/gone", reader, keptOutput=PLACE, runs=RUNS)

    assert (done.exit_code, done.stdout, reader.is_deleted) == (0, "[0] a\n[1] b\n", True), done.output
    pod = reader.created["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    assert [each["readOnly"] for each in container["volumeMounts"] if each["mountPath"] == "/data"] == [True]
    assert ("old" in container["command"], '"runAsUser": 7' in json.dumps(pod)) == (True, True)


@pytest.mark.parametrize("place", ["", PLACE, PLACE.replace(":1,", ":2,")])
def test_the_last_lines_stand_in_for_output_that_cannot_be_read(logs, place):
    done = logs("job/gone --rank 1 --tail 1", Reader(1, "no such folder\n"), keptOutput=place, runs=RUNS)

    assert (done.exit_code, done.stdout, "no such folder" in done.stderr) == (0, "[1] last of 1\n", place == PLACE)


def test_a_job_of_which_nothing_is_left_is_not_found(logs):
    done = logs("job/gone", Reader(0, ""))

    assert (done.exit_code, done.stdout, "gone" in done.stderr) == (1, "", True)
