"""`queue create` and `queue set` with GPU types, on clusters of one type and of two."""

import json

import pytest
from click.testing import CliRunner

from tests.support.e2e.controllers import wait
from tests.support.e2e.installation import as_installed
from vcsched.cli.main import main
from vcsched.controllers.admission.queues import field_flaws
from vcsched.kube.keys import GPU_PRODUCT, NVIDIA_GPU
from vcsched.simulator.cluster import ApiServer
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

H100 = "NVIDIA-H100"


@pytest.fixture(scope="module", params=[H100, "Tesla-T4"])
def run(request, tmp_path_factory):
    world = World()
    world.nodes(2, cpu=8, resources={NVIDIA_GPU: 4}, labels={GPU_PRODUCT: [H100, request.param]})
    world.namespace("research")
    with ApiServer(world.objects()) as server:
        kubeconfig = server.write_kubeconfig(tmp_path_factory.mktemp("types") / "kubeconfig")
        with as_installed(kubeconfig) as daemon:

            def invoke(line):
                return CliRunner().invoke(main, f"--kubeconfig={kubeconfig} {line} --daemon={daemon.healthz}")

            wait(lambda: H100 in invoke("nodes").stdout)
            yield invoke


@pytest.mark.parametrize(
    ("name", "said"),
    [
        ("nvidia.com/gpu:h100", f"no node offers nvidia.com/gpu of the type h100; did you mean {H100}?"),
        ("nvidia.com/gpu:L4", f"the types are {H100}"),
        (f"amd.com/gpu:{H100}", "no node offers amd.com/gpu;"),
        *[(name, "is not a GPU resource with one type") for name in ("gpu:a", "nvidia.com/gpu:", "nvidia.com/gpu:a|b")],
    ],
)
def test_a_mistyped_type_is_refused(run, name, said):
    done = run(f"queue create q --capability {name}=4")

    assert (done.exit_code, said in done.stderr) == (2, True), done.output


def test_a_job_waits_at_the_capability_of_its_type_until_that_is_removed(run):
    assert run(f"queue create team --capability {NVIDIA_GPU}:{H100}=2").output == "queue/team created\n"
    wait(lambda: "team" in run("queues").stdout)
    for name in "ab":
        assert run(f"submit --name {name} --image i -q team --gpus 2 --gpu-type {H100}").exit_code == 0
    wait(lambda: f"may use {NVIDIA_GPU}:{H100} 2" in run("jobs -o wide").stdout)

    assert run(f"queue set team --capability {NVIDIA_GPU}:{H100}-").exit_code == 0

    wait(lambda: run("jobs").stdout.count("Running"), 2)


def test_a_type_that_is_yet_to_come_can_be_forced(run):
    assert run(f"queue create later --capability {NVIDIA_GPU}:B200=2 --force").exit_code == 0


@pytest.mark.parametrize(
    ("name", "fits", "exceeds"), [("cpu", 16, 17), ("memory", "1Gi", "9Pi"), (f"{NVIDIA_GPU}:{H100}", 4, 9)]
)
@pytest.mark.parametrize("command", ["create large", "set default"])
def test_a_guarantee_above_the_cluster_is_set_with_a_warning(run, command, name, fits, exceeds):
    quiet, warned = (run(f"queue {command} --dry-run --guarantee {name}={amount}") for amount in (fits, exceeds))

    assert (quiet.exit_code, quiet.stderr, warned.exit_code) == (0, "", 0)
    assert warned.stderr.startswith(f"Warning: --guarantee {name}={exceeds} is more than the cluster has")


def test_a_guarantee_alone_makes_a_queue_that_admission_accepts(run):
    for command, cpus, deserved in ("create", "2", "2"), ("set", "3", "3"), ("set", "500m", "3"):
        made = json.loads(run(f"queue {command} sure --guarantee cpu={cpus} -o json").stdout)
        assert (field_flaws(made), made["spec"]["deserved"]) == ([], {"cpu": deserved})

    made = json.loads(run("queue set sure --guarantee cpu=4 --deserved cpu=5 -o json").stdout)
    assert made["spec"]["deserved"] == {"cpu": "5"}
    assert run("queue set sure --guarantee cpu- --deserved cpu-").exit_code == 0


@pytest.mark.parametrize("name", [NVIDIA_GPU, f"{NVIDIA_GPU}:{H100}"])
def test_amounts_that_a_queue_cannot_get_are_set_with_a_warning(run, name):
    def warnings(line):
        done = run(f"queue {line}")
        assert done.exit_code == 0, done.output
        return done.stderr

    top, team = (f"{each}-{len(name)}" for each in ("top", "team"))
    assert warnings(f"create {top} --guarantee {name}=3 --capability {name}=4") == ""
    assert warnings(f"create {team} --parent {top} --guarantee {name}=2") == ""

    said = warnings(f"set {team} --dry-run --guarantee {name}=2 --deserved {name}=16")
    assert f"Warning: --deserved {name}=16 is more than the cluster has" in said
    assert f"sum of children's deserved ({name} 16) exceeds parent's deserved limit ({name} 3)" in said
    assert "exceeds its ancestor's capability=4" in warnings(f"set {team} --dry-run --capability {name}=5")
    assert "exceeds parent's" in warnings(f"create more --dry-run --parent {top} --guarantee {name}=2")
    assert "exceeds parent's" in warnings(f"set {top} --dry-run --guarantee {name}=1")
    assert f"{name}=0.5 is not a whole number" in warnings(f"create half --dry-run --capability {name}=0.5,cpu=0.5")
    assert warnings("create half --dry-run --capability cpu=0.5") == ""


@pytest.mark.parametrize("field", ["deserved", "guarantee"])
@pytest.mark.parametrize(
    ("name", "share", "capability", "warns"),
    [
        ("plain", "{gpu}=4", "{gpu}=3", True),
        ("typed", "{h100}=4", "{h100}=3", True),
        ("shares", "{h100}=2,{t4}=2", "{gpu}=3", True),
        ("limits", "{gpu}=4", "{h100}=2,{t4}=1", True),
        ("equal", "{h100}=2,{t4}=2", "{gpu}=4", False),
        ("unlimited-type", "{gpu}=4", "{t4}=1", False),
        ("other-type", "{h100}=4", "{t4}=1", False),
    ],
)
def test_a_share_above_the_capability_is_set_with_a_warning(run, field, name, share, capability, warns):
    names = {"gpu": NVIDIA_GPU, "h100": f"{NVIDIA_GPU}:{H100}", "t4": f"{NVIDIA_GPU}:Tesla-T4"}
    share, capability = share.format(**names), capability.format(**names)

    created = run(f"queue create {name} --force --{field} {share} --capability {capability}")
    changed = [run(f"queue set {name} --force {each}") for each in (f"--capability {capability}", f"--{field} {share}")]
    run(f"queue delete {name} --force")

    warning = f"Warning: {field} {share.replace(',', ' + ')} is more than the capability"
    for done in created, *changed:
        assert (done.exit_code, warning in done.stderr, bool(done.stderr)) == (0, warns, warns), done.output


def test_a_job_starts_once_its_namespace_is_allowed(run):
    def allowed(line):
        return json.loads(run(f"queue {line} -o json").stdout)["spec"]["allowedNamespaces"]

    assert allowed("create private --allowed-namespaces vision,speech") == ["vision", "speech"]
    assert allowed("set private --no-reclaimable") == ["vision", "speech"]
    assert allowed("set private --allowed-namespaces -") == []
    wait(lambda: "private" in run("queues").stdout)
    assert allowed("set private --allowed-namespaces vision,default") == ["vision", "default"]
    wait(lambda: run("submit --name guest --image i -q private").exit_code == 0)
    wait(lambda: "Running" in run("jobs -q private").stdout)

    assert allowed("set private --allowed-namespaces vision --force") == ["vision"]
    wait(lambda: "queue denied" in run("jobs -q private").stdout)


@pytest.mark.parametrize("command", ["create typo", "set default"])
def test_an_allowed_namespace_that_does_not_exist_gets_a_warning(run, command):
    done = run(f"queue {command} --dry-run --allowed-namespaces research,reserch,*")

    assert (done.exit_code, done.stderr.count("Warning")) == (0, 1), done.output
    assert "there is no namespace reserch" in done.stderr


@pytest.mark.parametrize("text", ["''", "Vision", "a,,b", "a.b", "a,-"])
def test_what_is_no_list_of_namespaces_is_refused(run, text):
    done = run(f"queue create q --allowed-namespaces {text}")

    assert (done.exit_code, "is no list of namespaces" in done.stderr) == (2, True), done.output
