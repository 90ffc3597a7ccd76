"""CEL selectors: Kubernetes' functions, one evaluation for each kind of device, and the cost limit."""

import subprocess
import sys

import msgspec
import pytest

from vcsched.kube.objects.devices import SliceDevice
from vcsched.model.rules.devices.pools import Device, Pool, Scope
from vcsched.model.rules.devices.selectors import TOO_COSTLY, Selector

A, C = 'device.attributes["gpu.io"]', 'device.capacity["gpu.io"]'
HUNDRED = str(list(range(100)))


def device(uuid="u", model="A100-SXM"):
    attributes = {
        "model": {"string": model},
        "uuid": {"string": uuid},
        "cores": {"int": 108},
        "ecc": {"bool": False},
        "driver": {"version": "1.2.3-rc.2+build"},
        "pci.io/root": {"string": "0"},
    }
    obj = msgspec.convert({"attributes": attributes, "capacity": {"memory": {"value": "80Gi"}}}, SliceDevice)
    return Device(Pool("gpu.io", "p"), obj, Scope("n", None, None))


@pytest.mark.parametrize(
    "expression",
    [
        'device.driver == "gpu.io" && !device.allowMultipleAllocations',
        f"{A}.cores > 100 && !{A}.ecc && device.attributes['pci.io'].root == '0'",
        f'{A}.model.lowerAscii().matches("^a100") && {A}.model.find("[0-9]+") == "100"',
        f'{A}.model.findAll("[A-Z]+") == ["A", "SXM"]',
        f'{C}.memory == quantity("81920Mi") && {C}.memory.compareTo(quantity("80G")) == 1',
        f'{C}.memory.sub(quantity("79Gi")).add(1).asInteger() == 1073741825 && sign({C}.memory) == 1',
        'isQuantity("1.5k") && !isQuantity("lots") && !quantity("1500m").isInteger()',
        f'{A}.driver.isLessThan(semver("1.2.3")) && {A}.driver.isGreaterThan(semver("1.2.3-rc.1"))',
        f'{A}.driver == semver("1.2.3-rc.2") && {A}.driver.minor() == 2 && semver("v1.02", true).patch() == 0',
        'semver("1.10.0").isGreaterThan(semver("1.9.0")) && !isSemver("1.2")',
        '!has(device.attributes["other.io"].model) && !("other.io" in device.attributes)',
        f'{A}.?missing.orValue("none") == "none" && "model" in {A}',
        f"cel.bind(gpu, {A}, gpu.cores == 108)",
        f"[1, {A}.cores].max() == 108 && [1, 2].sum() == 3 && [1, 2].isSorted() && sets.contains([1, 2], [2])",
    ],
)
def test_the_functions_of_kubernetes_are_there(expression):
    assert Selector(expression).result(device()) is True
    assert Selector(f"!({expression})").result(device()) is False


@pytest.mark.parametrize(
    ("expression", "error"),
    [
        (f"{A}.missing == 1", 'CEL runtime error: Key not found in map : "missing"'),
        (f"{A}.cores", "CEL runtime error: the result is of type int, not bool"),
        (f'{C}.memory.isLessThan(quantity("lots"))', "is not a quantity"),
        (f'{C}.memory.isLessThan(semver("1.0.0"))', "a quantity is expected"),
        ('"a".find("(") == ""', "CEL runtime error"),
        ("device.driver ==", "CEL compile error: 1:17: Syntax error"),
        ("nothing(1)", "CEL compile error: 1:8: undeclared reference to 'nothing'"),
        (f"{HUNDRED}.all(a, {HUNDRED}.all(b, {HUNDRED}.all(c, {HUNDRED}.all(d, true))))", TOO_COSTLY),
        ("lists.range(900000).distinct().size() > 0", TOO_COSTLY),
        ("'aaaaaaaaaa'" + ".replace('a', 'aaaaaaaaaa')" * 12 + " == ''", TOO_COSTLY),
        ("cel.bind(a, 'xx', " + "cel.bind(a, a + a + a + a, " * 20 + "a == ''" + ")" * 21, TOO_COSTLY),
    ],
)
def test_a_bad_expression_gives_a_reason(expression, error):
    assert error in Selector(expression).result(device())


@pytest.mark.parametrize(
    ("expression", "evaluations"),
    [
        (f'{A}.model == "H100"', 2),
        (f'{A}["model"] == "H100" || device.driver == "device"', 2),
        (f'cel.bind(gpu, {A}, gpu.model == "H100" && gpu.cores > 1)', 2),
        (f'{A}.model == "H100" && {A}.uuid != ""', 20),
        (f'{A}.exists(name, {A}[name] == "H100")', 20),
        ('cel.bind(d, device, d.attributes["gpu.io"].model == "H100")', 20),
    ],
)
def test_an_expression_runs_once_for_each_kind_of_device(expression, evaluations):
    selector = Selector(expression)
    devices = [device(f"uuid-{index}", "H100" if index % 2 else "A100") for index in range(20)]

    assert [selector.result(each) for each in devices * 2] == [False, True] * 20
    assert selector.evaluations == evaluations


def test_a_cluster_without_devices_does_not_load_the_cel_runtime():
    script = "import sys; from tests.harness import SessionWorld; w = SessionWorld(); w.nodes(1); w.gang('g', cpu=1); "
    script += "w.session(); print(w.bound('g'), 'cel_expr_python' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", script], capture_output=True, text=True).stdout == "1 False\n"
