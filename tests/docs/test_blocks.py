"""The code blocks of the README, and of the pages in `blocks.FOLDERS`, work as printed.

tests/system/e2e/test_manual.py runs the installs.
"""

import re
import shutil

import pytest
import yaml
from click.testing import CliRunner

from tests.docs.blocks import PAGES, Shell, blocks_of
from tests.docs.generated import ROOT
from tests.support.deploy.rendering import chart
from tests.support.e2e.installation import as_installed
from tests.support.e2e.operator_kinds import install, load
from tests.support.harness import wire
from tests.support.workloads.operators import example, operate
from vcsched.cli.check_conf import check_conf
from vcsched.client.submit import defaults
from vcsched.kube.keys import NVIDIA_GPU
from vcsched.simulator.cluster import ApiServer, Settings
from vcsched.simulator.workers.kubelet import Pace
from vcsched.simulator.world import World, with_runner

WORKLOADS = ("argo", "mpi", "pytorch", "ray", "serving", "spark")

RUN_ELSEWHERE = {
    r"pip install \.": ("Makefile", "pip install --quiet --disable-pip-version-check --editable"),
    r"make demo": ("tests/cli/test_demo.py", "demo"),
    r"make test": (".ci/run", "step test"),
    r"docker build -t \S+ -f deploy/Dockerfile \.": ("tests/system/cluster/run.sh", "deploy/Dockerfile"),
    r"kubectl -n volcano-system rollout status deployment/vcsched-scheduler --timeout=5m": (
        "tests/system/cluster/kubectl.py",
        '"rollout", "status"',
    ),
    r"kubectl -n volcano-system exec .*deployment/vcsched-.*": (
        "tests/system/cluster/test_upgrade.py",
        "tasks/upgrade.md",
    ),
}
"""Commands that change the host or need real pods, with the file that does the same and a text from it."""

NOT_HERE = ("tools", "kubelets")
NOT_RUN = ("docker push ", "kind load ")  # they need a registry, and Docker


def pages_with(wanted):
    pages = [page for page in PAGES if any(map(wanted, blocks_of(page)))]
    return pytest.mark.parametrize("page", pages, ids=lambda page: page.stem)


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    """An embedded cluster that serves the operators' kinds, and vcsched as the chart installs it."""
    world = World()
    for number in range(12):
        world.node(f"node-{number}", cpu=32, memory="256Gi", resources={NVIDIA_GPU: 8})
    with ApiServer([*world.objects(), *with_runner()], Settings(pace=Pace(start_s=0.02, stop_s=0.02))) as server:
        tops = [example(name)[-1] for name in WORKLOADS]
        install(server, [obj for top in tops for obj in (top, *next(operate(top)))])
        kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("manual") / "kubeconfig")
        with as_installed(kubeconfig) as daemon:
            yield server, kubeconfig, daemon.healthz


@pytest.mark.parametrize("page", PAGES, ids=lambda page: page.stem)
def test_every_block_has_a_language_that_is_tested(page):
    prose = re.sub(r"(?ms)^```.*?^```$", "", page.read_text())

    assert re.findall(r"\n\n    \S.*|.*```", prose) == []
    assert {block.language for block in blocks_of(page)} <= {"sh", "yaml", "python"}
    assert page.read_text().count("```text") == sum(bool(b.output and b.commands) for b in blocks_of(page))


@pytest.mark.slow
@pages_with(lambda block: block.commands and block.needs == "simulator")
def test_the_commands_succeed_and_print_what_is_shown(page, cluster, tmp_path):
    server, kubeconfig, daemon = cluster

    def operator(command):
        if page.stem in WORKLOADS and re.search("kubectl (apply|create)", command):
            top = example(page.stem)[-1]
            (created,) = server.objects(top["kind"], top["apiVersion"])
            load(server, next(operate(created)))

    with Shell(tmp_path, kubeconfig, None if page.stem == "simulator" else daemon) as shell:
        if page.stem == "migrate":  # a cluster and a folder of another scheduler's objects
            (tmp_path / "manifests").mkdir()
            shutil.copy(ROOT / "tests/cli/migrate/kueue.yaml", tmp_path / "manifests")
            queues = list(yaml.safe_load_all((tmp_path / "manifests/kueue.yaml").read_text()))
            queues = [obj for obj in queues if obj["apiVersion"] == queues[0]["apiVersion"]]
            with ApiServer() as other:
                install(other, queues)
                other.load(queues)
                shell.environment["KUBECONFIG"] = str(other.write_kubeconfig(tmp_path / "kubeconfig"))
                shell.play(page, "simulator")
        else:
            shell.play(page, "simulator", operator)


@pages_with(lambda block: block.needs in NOT_HERE)
def test_commands_that_need_the_host_s_tools_or_kubelets_have_a_counterpart(page):
    for command in [each for block in blocks_of(page) if block.needs in NOT_HERE for each in block.commands]:
        if command.startswith(NOT_RUN):
            continue
        (pattern,) = [each for each in RUN_ELSEWHERE if re.fullmatch(each, command.partition("#")[0].strip())]
        file, text = RUN_ELSEWHERE[pattern]
        assert text in (ROOT / file).read_text()


def test_the_cluster_test_follows_every_step_of_an_upgrade():
    headings = re.findall(r"(?m)^## (.*)", (ROOT / "docs/tasks/upgrade.md").read_text())
    test = (ROOT / "tests/system/cluster/test_upgrade.py").read_text()

    assert [each for each in headings if f'"{each}"' not in test] == ["Build the new image", "Uninstall"]


@pages_with(lambda block: block.language == "python")
def test_the_python_runs(page):
    for block in blocks_of(page):
        if block.language == "python":
            exec(block.text, {})


@pytest.mark.slow
@pages_with(lambda block: block.language == "yaml")
def test_the_yaml_is_valid_for_its_reader(page):
    for block in blocks_of(page):
        if block.language != "yaml" or re.match(r"# \S+\n", block.text):  # a named file is read by a command
            continue
        for document in yaml.safe_load_all(block.text):
            if isinstance(document, list):
                document = {"actions": "allocate", "tiers": [{"plugins": [{"name": "predicates"}, *document]}]}
            if "tiers" in document:
                done = CliRunner().invoke(check_conf, ["-"], input=yaml.safe_dump(document))
                assert (done.exit_code, re.findall(r"(?m)^\S+ +(?:warning|error) .*", done.output)) == (0, [])
            elif "image" in document:
                assert defaults.parsed(block.text, defaults.FILE).options.keys() == document.keys()
            elif "kind" not in document:
                assert chart(**document) != chart()
            elif document["kind"] != "Job":  # the scheduler reads only the outline of a Job
                assert wire(document).metadata.name == document["metadata"]["name"]
