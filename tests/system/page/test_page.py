"""The page in a real browser: what it shows is what the scheduler says, on every size of screen, for everybody."""

import csv
import hashlib
import itertools
import json
import urllib.request
from collections.abc import Iterator
from datetime import datetime
from pathlib import Path
from typing import Any

import msgspec
import pytest
from axe_playwright_python.sync_playwright import Axe
from click.testing import CliRunner
from playwright.sync_api import Browser, Page, Route, expect, sync_playwright

from tests.support.cli.past_jobs import ODD, records
from tests.support.controlplane.launch import ports_of, reserve_ports
from tests.support.e2e.controllers import wait
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.e2e.installation import as_installed
from tests.support.history.served import IDLE_WARNING, served
from tests.support.node_health.worlds import REJECTED, Cluster
from tests.support.programs import program
from tests.support.workloads import operators
from vcsched.answers.questions import node_map
from vcsched.answers.questions.schema import Estimate, Outside, Reason
from vcsched.cli.main import main
from vcsched.kube.keys import GPU_PRODUCT, GROUP_MIN_MEMBER, TOKEN_HEADER
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World

pytestmark = pytest.mark.browser

GPU = "nvidia.com/gpu"
LIT = {
    "lit-html.js": "b878e7f95dec8a9b6e9b217faca6b6a11bad82ebc44c0caa77419ed83edd81f2",
    "directive.js": "3344c4f41c69cd0701d3937e8f9ef90bd845614bf6456d0b8314b7c51d415b9d",
    "directive-helpers.js": "f7fb1154b8f72ed2cc08b05eaeed71c99270e9ad2d48620ed24688a1af4c2b62",
    "directives/repeat.js": "083140026ecd8665fedd15b17769f9d516252a9f1502f1e91e6967686ee82626",
}
"""lit-html 3.3.3, as npm has it."""
VIEWS = ("queues", "jobs", "nodes", "try", "jobs/default/wide", "nodes/cpu-0", "log", "history/train", "usage")
SIZES = ((1440, 900), (1024, 768), (390, 844))


def world() -> World:
    made = World()
    made.queue("research", deserved={GPU: 8}, capability={GPU: 12})
    for zone in "ab":
        labels = {"topology.kubernetes.io/zone": f"zone-{zone}", GPU_PRODUCT: f"{zone}100"}
        made.nodes(3, prefix=zone, cpu=16, resources={GPU: 4}, labels=labels)
        made.hypernode(f"rack-{zone}", 1, nodes=[f"{zone}-{number}" for number in range(3)], tier_name="rack")
    made.node("cpu-0", cpu=16)
    made.device_class()
    made.devices("cpu-0", 2)
    made.claim_template("one")
    made.gang("solver", cpu=1, devices={"gpu": "one"})
    made.gang("lost", cpu=1, queue="missing")
    made.gang("runs", pods=2, cpu=1, requests={GPU: 4}, node_selector={"topology.kubernetes.io/zone": "zone-a"})
    made.gang("wide", pods=5, cpu=1, requests={GPU: 4}, min_resources=None)
    made.gang("gated", pods=1, cpu=1, queue="research", gates=["team/quota"])
    return made


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """A scheduler with a page."""
    reserved = reserve_ports(1)
    (port,) = ports_of(reserved)
    spec = {"tasks": [{"name": "w", "replicas": 2, "template": operators.template()}]}
    paused = operators.made("batch.volcano.sh/v1alpha1", "Job", "paused", spec)
    objects = [*world().objects(), paused | {"status": {"state": {"phase": "Aborted"}}}]
    with ApiServer(objects) as server, served(tmp_path_factory.mktemp("history"), records(), is_temporary=True) as url:
        config = server.write_kubeconfig(tmp_path_factory.mktemp("page") / "kubeconfig")
        with as_installed(
            config, f"--page-address=127.0.0.1:{port}", f"--history-url={url}", configuration=CONFIGURATION
        ):
            wait(lambda: told(f"http://127.0.0.1:{port}", "jobs?state=runs")["count"] == 2)
            yield f"http://127.0.0.1:{port}"
    for one in reserved:
        one.close()


@pytest.fixture(scope="module")
def browser() -> Iterator[Browser]:
    with sync_playwright() as playwright:
        yield (launched := playwright.chromium.launch(executable_path=program("chromium"), args=["--no-sandbox"]))
        launched.close()


@pytest.fixture
def page(address: str, browser: Browser) -> Iterator[Page]:
    """A tab with its own storage, in which any error fails the test."""
    errors: list[str] = []
    with browser.new_context() as context:
        tab = context.new_page()
        tab.on("pageerror", lambda error: errors.append(str(error)))
        tab.on("console", lambda message: errors.append(message.text) if message.type == "error" else None)
        yield tab
    assert [error for error in errors if "status of 401" not in error and "status of 404" not in error] == []


def look(page: Page, address: str, view: str) -> str:
    """Everything that is written in a view, once it is there."""
    page.goto(f"{address}/#/{view}")
    page.wait_for_selector(f"main[data-shows='#/{view}'] h1")
    return page.inner_text("main")


def told(address: str, question: str) -> Any:
    with urllib.request.urlopen(f"{address}/api/{question}") as reply:
        return json.load(reply)


def test_the_page_says_what_the_scheduler_says(page: Page, address: str) -> None:
    assert "8 of 24 GPUs are in use" in look(page, address, "queues")
    shown = look(page, address, "jobs")
    waits = [text for job in told(address, "jobs")["jobs"] for text in (job["key"].partition("/")[2], job["says"])]
    page.wait_for_function("texts => texts.every(text => document.body.innerText.includes(text))", arg=waits)
    assert shown.startswith("3 jobs wait.")
    assert "3 pods bound, 0 evicted" in look(page, address, "log")
    assert "16 GPUs are free, at most 4 on one node" in look(page, address, "nodes")


def test_a_queue_shows_its_settings_only_if_it_has_some(page: Page, address: str) -> None:
    look(page, address, "queues")
    expect(page.locator(".settings")).to_have_count(0)
    answer = told(address, "queues")
    setting = {"name": "max-jobs-per-user", "value": "5", "queue": "<b>lab</b>"}
    answer["queues"]["settings"][answer["queues"]["name"].index("research")] = [setting]

    page.route("**/api/queues*", lambda route: route.fulfill(json=answer))
    page.reload()

    expect(page.get_by_role("row").filter(has_text="research")).to_contain_text("max-jobs-per-user 5 (from <b>lab</b>)")


def test_a_pause_of_evictions_is_shown_as_text_and_only_while_it_lasts(page: Page, address: str) -> None:
    look(page, address, "queues")
    expect(page.get_by_role("alert")).to_have_count(0)
    paused = told(address, "queues") | {"evictionsPaused": "paused (<b>storage</b>)"}

    page.route("**/api/queues*", lambda route: route.fulfill(json=paused))
    page.reload()

    expect(page.get_by_role("alert")).to_contain_text("paused (<b>storage</b>)")


@pytest.mark.parametrize("view", ["queues", "nodes"])
def test_gpus_outside_any_queue_are_shown_by_namespace(page: Page, address: str, view: str) -> None:
    table = page.get_by_role("table", name="Outside any queue")
    look(page, address, view)
    expect(table).to_have_count(0)
    rows = [Outside("<b>speech</b>", GPU, "8", 1), Outside("", GPU, "500m", 2)]
    answer = told(address, view) | {"outside": msgspec.to_builtins(rows)}

    page.route(f"**/api/{view}*", lambda route: route.fulfill(json=answer))
    page.reload()

    expect(table.get_by_role("row")).to_contain_text(["Namespace", "<b>speech</b> 8 GPUs 1 pod", "500m 2 pods"])


def test_a_job_is_found_by_its_own_name_and_shows_why_it_does_not_run(page: Page, tmp_path: Path) -> None:
    cluster, given = World(), operators.template() | {"metadata": {"annotations": {GROUP_MIN_MEMBER: "1"}}}
    cluster.nodes(1, cpu=1)
    job = operators.made("batch/v1", "Job", "train", operators.indexed(1, given))
    (reserved,) = reserve_ports(1)
    host = f"127.0.0.1:{ports_of([reserved])[0]}"
    with (
        reserved,
        ApiServer([*cluster.objects(), job], Settings(pace=Pace(start_s=3600))) as server,
        as_installed(server.write_kubeconfig(tmp_path / "kubeconfig"), f"--page-address={host}"),
    ):
        wait(lambda: server.objects("PodGroup", "scheduling.volcano.sh/v1beta1"))
        wait(lambda: "not started" in str(told(f"http://{host}", "jobs?state=runs")))
        (pod,) = server.objects("Pod")
        waiting = {"name": "main", "state": {"waiting": {"reason": "ErrImagePull", "message": "<b>none</b>"}}}
        server.load([pod | {"status": {"phase": "Pending", "containerStatuses": [waiting]}}])

        look(page, f"http://{host}", "jobs?text=train")
        page.click("a.job")

        expect(page.locator(".story h2")).to_have_text("default/train")
        expect(page.locator(".reason")).to_contain_text("ErrImagePull, <b>none</b>")
        assert "podgroup-" not in page.inner_text("main")
        page.close()


def test_what_would_help_is_tried_at_a_click(page: Page, address: str) -> None:
    look(page, address, "jobs/default/wide")

    page.get_by_role("button", name="Try").click()

    page.wait_for_selector(".helps li")
    assert "minMember 4 instead of 5" in page.inner_text(".helps")


def test_the_page_waits_for_an_answer_before_it_asks_again(page: Page, address: str) -> None:
    held, changes = list[Route](), itertools.count()
    page.add_init_script("const later = setTimeout; setTimeout = (call) => later(call, 1)")
    page.route("**/api/changes?*", lambda route: route.fulfill(json={"changes": next(changes), "ms": 1}))
    page.route("**/api/queues?*", lambda route: held.append(route))
    page.goto(f"{address}/#/queues")
    while not held:
        page.wait_for_timeout(10)

    page.wait_for_timeout(300)

    assert len(held) == 1
    with page.expect_request("**/api/queues?*"):
        held[0].continue_()
    page.unroute_all(behavior="ignoreErrors")


def test_a_job_that_is_not_there_yet_gets_its_place(page: Page, address: str) -> None:
    look(page, address, "try")

    page.get_by_role("button", name="Where would it go?").click()

    page.wait_for_selector(".story .reason")
    assert "would start now on" in page.inner_text(".story")


def _job_of(pods: int, cpu: int) -> str:
    template = operators.template()
    template["spec"]["containers"][0]["resources"] = {"requests": {"cpu": cpu}}
    return json.dumps(operators.made("batch/v1", "Job", "new", {"parallelism": pods, "template": template}))


@pytest.mark.parametrize(
    ("label", "option", "text", "fact"),
    [
        ("A job that is not there yet", "-f", _job_of(10, 15), "of its 10 pods"),
        ("A job that is not there yet", "-f", _job_of(1, 17), "would wait"),
        ("Another share of a queue", "--queue", f" default.capability.{GPU} = 9 ", "queue set default"),
        ("Another share of a queue", "--queue", "default.weight=3=4", "QUEUE.weight=NUMBER"),
        ("Nodes to drain", "--drain", "a-0, a-1, a-2", "default/runs (2)"),
        ("Nodes to drain", "--drain", "<b>", "no node <b>"),
        ("Nodes to add", "--add-nodes", "b-0=1", "default/wide"),
    ],
    ids=lambda each: each[:24],
)
def test_what_if_gives_the_words_of_the_command(
    browser: Browser, address: str, label: str, option: str, text: str, fact: str
) -> None:
    words = ["plan", f"--daemon={address}/api", "-n", "default", option, "-" if option == "-f" else text]
    said = CliRunner().invoke(main, words, input=text).output
    with browser.new_context() as context:  # not `page`, in which a refusal counts as an error
        look(page := context.new_page(), address, "try")
        page.get_by_label(label).fill(text)

        page.locator("form").filter(has=page.get_by_label(label)).get_by_role("button").click()

        page.wait_for_selector(".story .reason")
        shown = page.locator(".story :is(p, li, pre)").all_inner_texts()
    assert ([line for line in shown if line not in said], fact in " ".join(shown)) == ([], True), (shown, said)


@pytest.mark.parametrize(("text", "said"), [("", "the manifest is empty"), ("a: b\nkind: [", "line 2: not YAML: ")])
def test_what_if_says_what_is_wrong_with_a_manifest(browser: Browser, address: str, text: str, said: str) -> None:
    with browser.new_context() as context:
        look(page := context.new_page(), address, "try")
        page.get_by_label("A job that is not there yet").fill(text)

        page.get_by_role("button", name="Where would it go?").click()

        expect(page.locator(".story .reason")).to_contain_text(said, timeout=60_000)


def test_whoever_is_not_known_is_asked_for_a_token(page: Page, address: str) -> None:
    def guard(route: Route) -> None:
        if route.request.headers.get("authorization") == "Bearer t0ken":
            route.continue_()
        else:
            route.fulfill(status=401, body="a bearer token is needed")

    page.route("**/api/**", guard)
    page.goto(f"{address}/#/jobs")
    page.get_by_label("A token for vcsched").fill("t0ken ")
    assert Axe().run(page).violations_count == 0

    page.get_by_role("button", name="Show what I may see").click()

    page.wait_for_selector(".job")


def test_plain_http_from_another_machine_is_not_asked_for_a_token(browser: Browser, address: str) -> None:
    with browser.new_context(extra_http_headers={TOKEN_HEADER: "proxied"}) as context:  # counts as from elsewhere
        page = context.new_page()

        page.goto(f"{address}/#/jobs")

        expect(page.locator("main")).to_contain_text("TLS port")
        expect(page.locator("#token")).to_have_count(0)


def test_running_jobs_are_listed_with_their_domain_and_devices(page: Page, address: str) -> None:
    assert "3 jobs wait" in look(page, address, "queues")
    assert "borrowed" in page.inner_text(".legend")
    assert "queue missing does not exist" in look(page, address, "jobs")
    assert "in rack rack-a, on a-" in page.get_by_label("Running jobs").inner_text()
    assert "Its pods are in rack rack-a." in look(page, address, "jobs/default/runs")
    assert "It holds 1 device of" in look(page, address, "jobs/default/solver")
    assert "there is no podgroup default/ended" in look(page, address, "jobs/default/ended")


@pytest.mark.parametrize(("view", "link", "answer"), [("jobs", "wide", ".reason"), ("nodes", "cpu-0", ".pods")])
def test_on_a_phone_a_tap_shows_the_answer(page: Page, address: str, view: str, link: str, answer: str) -> None:
    page.set_viewport_size({"width": 390, "height": 600})
    look(page, address, view)

    page.locator("main a", has_text=link).first.click()

    expect(page.locator(answer)).to_be_in_viewport(ratio=1, timeout=30_000)
    page.locator(".back").click()
    expect(page.locator(answer)).to_have_count(0, timeout=30_000)


def test_nodes_have_names_domains_resources_and_pods(page: Page, address: str) -> None:
    look(page, address, "nodes")
    rack = page.locator(".zone", has_text="rack rack-a")
    assert "4 of 12 GPUs free" in rack.inner_text()
    assert rack.locator(".tiles span").all_inner_texts() == ["a-0", "a-1", "a-2"]
    assert page.locator(".tiles a", has_text="cpu-0").locator(".none").count() == 1
    assert page.locator(".tiles a", has_text="0 of 4 free").locator(".glass:not(.none)").count() == 2

    page.get_by_label("Group by").select_option("topology.kubernetes.io/zone")
    page.get_by_role("link", name="zone-b").wait_for()
    page.get_by_role("link", name="devices of").click()
    page.locator(".tiles a", has_text="1 of 2 free").click()

    page.wait_for_selector(".pods")
    assert "default/solver-0" in page.inner_text(".pods")
    assert "/gpu-0" in page.inner_text(".pods")


def test_bad_nodes_and_maintenance_are_marked(page: Page, address: str) -> None:
    cluster = Cluster(4)
    cluster.start("train", cpu=1)
    cluster.end("train-0", reason=REJECTED)
    cluster.maintain("n-1", in_s=3600)
    cluster.after(0)
    page.route("**/api/node*", lambda route: route.fulfill(json=cluster.ask(node_map.node_detail, key="n-0")))
    page.route("**/api/nodes*", lambda route: route.fulfill(json=cluster.ask(node_map.nodes)))

    shown = look(page, address, "nodes/n-0")

    assert "24 GPUs are free" in shown
    assert "the kubelet rejects pods" in shown
    assert page.locator(".tiles small").all_inner_texts()[:2] == ["set aside", "8 of 8 free, maintenance due"]


@pytest.mark.parametrize(
    ("answer", "shown"),
    [
        ({"why": Reason("waiting for nodes", "it waits")}, "When its new nodes are ready."),
        ({"why": Reason("no room", "the pool is full")}, "No estimate, since it depends on the autoscaler."),
        ({"seconds": 600, "between": (600, 1500), "reliable": True}, "This assumes that the autoscaler adds"),
    ],
)
def test_an_estimate_says_that_it_depends_on_the_autoscaler(page, address, answer, shown):
    estimate = msgspec.to_builtins(Estimate("default/wide", started=False, needs_autoscaler=True, **answer))
    page.route("**/api/when*", lambda route: route.fulfill(json=estimate))
    look(page, address, "jobs/default/wide")

    page.get_by_role("button", name="Estimate").click()

    expect(page.get_by_label("One job")).to_contain_text(shown)


def test_an_estimate_stays_when_the_drawing_before_it_finishes_last(page, address):
    estimates, lists = [], []
    page.route("**/api/changes*", lambda route: None)  # nothing changes, so no later drawing corrects the page
    page.route("**/api/when*", lambda route: estimates.append(route))
    look(page, address, "jobs/default/wide")
    page.route(f"{address}/api/jobs?", lambda route: lists.append(route), times=1)
    with page.expect_request_finished(lambda request: "/api/job?" in request.url):
        page.get_by_role("button", name="Estimate").click()
    while not (estimates and lists):
        page.wait_for_timeout(10)
    estimates[0].fulfill(json=msgspec.to_builtins(Estimate("default/wide", started=True)))
    page.wait_for_selector("text=It has started.")

    with page.expect_request_finished(lambda request: request == lists[0].request):
        lists[0].continue_()
    page.wait_for_timeout(200)

    assert "It has started." in page.get_by_label("One job").inner_text()


def test_held_gpus_look_neither_free_nor_used(page: Page, address: str) -> None:
    nodes = told(address, "nodes") | {"free": [4, 4, 0, 3, 4, 4, 0], "held": [0, 4, 0, 2, 0, 0, 0]}
    page.route("**/api/nodes*", lambda route: route.fulfill(json=nodes))

    look(page, address, "nodes")

    boxes = [page.locator(".tiles .glass").nth(row).bounding_box() for row in range(3)]
    middles = [
        page.screenshot(clip={"x": int(at["x"]) + 4, "y": int(at["y"]) + 8, "width": 8, "height": 8})
        for at in boxes
        if at
    ]
    assert len(set(middles)) == 3
    assert "held for waiting jobs" in page.inner_text(".legend")


def test_the_history_has_timelines_and_usage_and_names_stay_text(page: Page, address: str) -> None:
    assert "the history was not running" in look(page, address, "history")
    expect(page.get_by_text("Records may be missing for 5 min from")).to_be_visible()
    page.locator("a.job", has_text="train").click()
    expect(page.get_by_label("Timeline")).to_contain_text("evicted 2 pods by reclaim for speech/urgent")
    page.get_by_role("link", name="Failed", exact=True).click()
    expect(page.locator("a.job b")).to_have_text(["oom"])

    look(page, address, "history?days=30")
    page.get_by_role("link", name="Earlier").click()
    expect(page.locator("a.job")).to_have_count(4)

    assert look(page, address, "usage?by=user").startswith("34 GPU-hours in the last 7 days, 8 of them lost")
    bars = page.get_by_role("img", name="GPU-hours of ada").locator("title").all_text_contents()
    assert sum(float(bar.split()[0]) for bar in bars) == pytest.approx(25, abs=1)
    assert ODD in look(page, address, "usage?by=user&days=30")


def test_the_usage_has_a_column_for_each_resource(page: Page, address: str) -> None:
    sums = told(address, "history/usage") | {"resources": ["google.com/tpu"]}
    sums["rows"][0]["resourceHours"] = {"google.com/tpu": 731}
    page.route("**/api/history/usage*", lambda route: route.fulfill(json=sums))

    look(page, address, "usage")

    expect(page.get_by_label("Sums").locator("tr > :last-child").first).to_contain_text("google.com/tpu")
    expect(page.get_by_label("Sums").locator("td:last-child").first).to_have_text("731")


def test_the_load_of_gpus_is_shown_only_where_it_has_readings(page: Page, address: str) -> None:
    views = "jobs?state=runs", "history", "usage"
    assert not any("utilisation" in look(page, address, view).lower() for view in views)
    load = {"gpuUtilization": 37.2, "idleGpuHours": 4, "idleWarning": IDLE_WARNING}
    running = told(address, "jobs?state=runs")["jobs"][0]
    past, sums = told(address, "history/jobs"), told(address, "history/usage")
    past["jobs"][0] |= load
    sums["rows"][0] |= load
    named = {"namespace": running["key"].partition("/")[0], "kind": running["kind"], "name": running["name"]}
    for path, answer in (("gpus", {"jobs": [named | load]}), ("jobs", past), ("usage", sums)):
        page.route(f"**/api/history/{path}*", lambda route, _, answer=answer: route.fulfill(json=answer))
    page.reload()

    for view in reversed(views):
        look(page, address, view)
        expect(page.get_by_text("37%")).to_have_count(1)
    page.get_by_text("37%").click()
    expect(page.get_by_label("One job")).to_contain_text(IDLE_WARNING)


def downloaded_bill(page: Page) -> list[dict[str, str]]:
    with page.expect_download() as download:
        page.get_by_role("button", name="Download CSV").click()
    return list(csv.DictReader(download.value.path().read_text().splitlines()))


def test_the_usage_can_be_downloaded_by_gpu_type_and_without_formulas(page: Page, address: str) -> None:
    look(page, address, "usage?by=user&days=30")
    page.get_by_role("link", name="By GPU type").click()
    expect(page.get_by_label("Sums")).to_contain_text("ada, NVIDIA-H100")

    hours = {(row["user"], row["gpu-type"]): float(row["gpuHours"]) for row in downloaded_bill(page)}

    assert (hours["ada", "NVIDIA-H100"], hours["'=1+1;'@a,\"<b>x</b>", "unknown"]) == (24, 100)


def test_the_bill_of_a_month_without_records_says_that_it_is_incomplete(page: Page, address: str) -> None:
    look(page, address, "usage")
    (month,) = page.get_by_label("Calendar month").select_option(index=4)
    expect(page.get_by_text("No jobs.")).to_be_visible()

    (row,) = downloaded_bill(page)

    since, until = (datetime.fromisoformat(each).astimezone() for each in row["gaps"].split()[0].split("/"))
    assert (row["coverage"], f"{since:%Y-%m-%d %H}", until.day) == ("incomplete", f"{month}-01 00", 1)
    assert until.month == since.month % 12 + 1


def test_the_views_of_the_history_warn_while_its_storage_is_temporary(page: Page, address: str) -> None:
    assert ["temporary storage" in look(page, address, view) for view in ("usage", "history")] == [True, True]

    lasting = told(address, "history/usage") | {"temporaryStorage": False}
    page.route("**/api/history/usage*", lambda route: route.fulfill(json=lasting))

    assert "temporary storage" not in look(page, address, "usage")


def test_a_suspended_vcjob_is_listed_and_explained(page: Page, address: str) -> None:
    assert look(page, address, "jobs?state=suspended").startswith("1 job is suspended.")
    page.click("a.job")
    expect(page.locator(".reason")).to_contain_text("vcsched resume vcjob/paused")


def test_keys_lead_from_view_to_view(page: Page, address: str) -> None:
    look(page, address, "queues")

    page.keyboard.press("3")
    page.wait_for_selector(".map")
    page.keyboard.press("2")
    page.wait_for_selector(".job")
    page.keyboard.press("/")

    assert page.evaluate("document.activeElement.type") == "search"


@pytest.mark.parametrize("view", VIEWS)
def test_everybody_can_use_it(page: Page, address: str, view: str) -> None:
    for scheme in ("light", "dark"):
        page.emulate_media(color_scheme=scheme)  # type: ignore[arg-type]
        for width, height in SIZES:
            page.set_viewport_size({"width": width, "height": height})
            look(page, address, view)
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{view} is too wide for {width}"
        found = Axe().run(page)
        assert found.violations_count == 0, found.generate_report()


@pytest.mark.parametrize(("name", "digest"), LIT.items())
def test_the_library_is_the_released_one(name: str, digest: str) -> None:
    file = Path(__file__).parents[3] / "vcsched/daemon/http/page/files/lib" / name
    assert hashlib.sha256(file.read_bytes()).hexdigest() == digest


def test_queues_are_shown_for_each_gpu_type(page: Page, address: str) -> None:
    look(page, address, "queues")
    in_use = page.get_by_role("row").filter(has_text="default").locator(".number").first

    for gpu_type, used in ("b100", "0"), ("a100", "8"):
        page.get_by_role("button", name=gpu_type).click()
        expect(in_use).to_have_text(used)
