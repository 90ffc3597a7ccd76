"""A user of one namespace works beside another team, and afterwards finds in the history what happened."""

import csv
import json
import time

import pytest
from playwright.sync_api import expect, sync_playwright

from tests.support.programs import program
from tests.system.cluster.kubectl import (
    JOBS,
    OTHER,
    SLEEP,
    VCSCHED,
    forwarded,
    get,
    kubectl,
    name_of,
    run,
    running,
    wait,
)
from tests.system.cluster.users import POD, TRAIN, granted, prepare_data

ENDS = {"train": "Completed", "bad": "Failed", "mine": "Completed"}


@pytest.fixture(scope="module")
def user(empty_cluster, tmp_path_factory):
    with granted(tmp_path_factory.mktemp("user") / "kubeconfig", "--set=custom.scheduler_reclaim_enable=true") as made:
        kubectl("create", "namespace", OTHER)
        for queue in ("vision", "speech"):
            run(VCSCHED, "queue", "create", queue)
        yield made


def test_an_evicted_job_a_failed_one_and_a_shell_are_found_after_their_objects_are_gone(user, tmp_path):
    began = time.monotonic()
    assert "vision" in output(user, "queues")  # although the namespace has no job yet
    nodes = train_through_an_eviction(user, tmp_path / "out")
    assert user.run(f"submit {POD} -q vision --name bad --gpus 1 --retries 0 -f sh -c", "exit 7").returncode == 7
    assert user.run(f"shell {POD} -q vision --name mine --gpus 1", given="echo inside\n").stdout == "inside\n"
    output(user, "cancel train bad")
    wait(lambda: not get("jobs.batch,pods"))
    wait(lambda: user.run("jobs --state ended").stdout.count("job/") >= len(ENDS))

    check_commands(user, nodes, time.monotonic() - began)
    output(user, f"replay --history -o {tmp_path}/replay.html")
    assert json.loads((tmp_path / "replay.json").read_text())["runs"][0]["figures"]["started"] == len(ENDS)
    with forwarded(*user.command, "ui", "--port=0") as url, sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=program("chromium"))
        check_page(browser.new_page(), url)


def output(user, line):
    """Return what a command prints, which never names the other team's job."""
    done = user.run(line)
    print(line, done.stdout, done.stderr, sep="\n")
    has_gap = "records may be missing" in done.stderr
    assert (done.returncode, "urgent" in done.stdout, has_gap) == (0, False, False)
    return done.stdout


def train_through_an_eviction(user, out):
    """Follow a job on both GPUs, of which the other team reclaims one for a while. Returns its nodes."""
    line = f"submit {POD} {prepare_data()} -q vision --name train --pods 2 --gpus 1 -f python -uc"
    submit = user.start(out, line, TRAIN)
    wait(lambda: out.read_text().count("] /data True") == 2 or submit.poll())
    nodes = sorted({pod["spec"]["nodeName"] for pod in running("train")})
    assert len(nodes) == 2, out.read_text()

    run(VCSCHED, *f"submit {POD} -n {OTHER} -q speech --name urgent --gpus 1 python -c".split(), SLEEP)
    wait(lambda: get("pods", "--field-selector=status.phase=Running", namespace=OTHER))
    wait(lambda: "waiting" in user.run("explain train --history").stdout.partition("evicted")[2])
    run(VCSCHED, "cancel", "urgent", "-n", OTHER)
    wait(lambda: out.read_text().count("] /data True") == 4 or submit.poll())
    for pod in running("train"):
        kubectl("exec", name_of(pod), "--", "touch", "/dev/shm/done", ok=False)

    assert submit.wait() == 0, out.read_text()
    return nodes


def check_commands(user, nodes, elapsed_s):
    rows = [line.split() for line in output(user, "jobs --all -A").splitlines()[1:]]
    assert [(row[1], row[3]) for row in reversed(rows)] == [(f"job/{name}", end) for name, end in ENDS.items()]
    assert "exit code 7" in output(user, "jobs --state failed --since 7d")
    timeline = output(user, "explain job/train -o wide")
    assert timeline.count(f"2 pods on {', '.join(nodes)}") == 2
    assert "2 pods by reclaim for another job" in timeline
    assert f"for {OTHER}/urgent" in run(VCSCHED, "explain", "job/train", "-n", JOBS)
    assert "may not list" in user.run(f"explain job/urgent -n {OTHER} --history").stderr

    assert "speech" not in output(user, "usage")
    (row,) = csv.DictReader(output(user, "usage --by user -o csv").splitlines())
    assert (row["user"], row["jobs"], row["evictions"]) == (f"system:serviceaccount:{JOBS}:user", "3", "1")
    assert 0 < float(row["lostGpuHours"]) < float(row["gpuHours"]) < 2 * elapsed_s / 3600


def check_page(page, url):
    expect.set_options(timeout=30_000)
    page.goto(url)
    expect(page.locator("main")).to_contain_text("vision")
    page.get_by_role("link", name="History").click()
    expect(page.locator("a.job b")).to_have_text(list(reversed(ENDS)))
    for name, said in ("train", "by reclaim for another job"), ("bad", "code 7"), ("mine", "Completed"):
        page.locator("a.job b", has_text=name).click()
        expect(page.get_by_label("Timeline")).to_contain_text(said)
    page.get_by_role("link", name="Usage").click()
    expect(page.get_by_role("img", name="GPU-hours of vision").locator("rect").last).to_be_visible()
    expect(page.locator(".sums td:nth-child(-n + 2)")).to_have_text(["vision", "3"])
