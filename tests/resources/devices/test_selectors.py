"""CEL selectors: Kubernetes' functions, one evaluation for each kind of device, and the cost limit."""

import subprocess
import sys

import msgspec
import pytest

from vcsched.kube.objects.devices import DeviceClaim, SliceDevice
from vcsched.model.rules.devices.pools import Device, Pool, Scope
from vcsched.model.rules.devices.requests import Spec
from vcsched.model.rules.devices.selectors import ALLOWANCE, TOO_COSTLY, Budget, Selector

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


def claim(*expressions):
    exactly = {"deviceClassName": "c", "selectors": [{"cel": {"expression": each}} for each in expressions]}
    return Spec(msgspec.convert({"requests": [{"name": "r", "exactly": exactly}]}, DeviceClaim))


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
        "!has(device.attributes[ 'other.io' ].x) && device.capacity[device.driver + '.x'] == {}",
        "cel.bind(all, device.attributes, !has(all['other.io'].x) && all.size() == 2)",
        "[dyn(device.attributes), dyn(device.capacity)].all(each, each['other.io'].size() == 0)",
        "device.attributes[?'other.io'].hasValue() && has(device.attributes.other)",
        "[{'attributes': {}}].all(device, !device.attributes[?'other.io'].hasValue())",
        f"{C}.memory.asApproximateFloat() > 1000000 && 1u < 1.5",
        f"{A}.exists_one(name, value, name == 'cores' && value == 108) && 'exists_one(a, b, c)'.size() == 19",
        "{'a': 1}.transformMap(k, v, v + 1) == {'a': 2} && [1].transformMapEntry(i, v, {v: i}) == {1: 0}",
        f"[1, 2, 1].lastIndexOf(1) == 2 && [1].indexOf(3) == -1 && {A}.model.indexOf('S') == 5",
        "optional.unwrap([optional.of(1), optional.none()]) == [1] && quantity('0.1n') == quantity('1n')",
        "'abc'.findAll('b*') == ['', 'b', ''] && ['^H', '^A'].exists(each, 'A100'.matches(each))",
        f"{A}.model" + ".replace('A', 'a replacement')" * 2 + f" != '{'x' * 1000}'",
        "cidr('10.0.0.1/8').containsIP('10.1.2.3') && string(cidr('10.0.0.1/8').masked()) == '10.0.0.0/8'",
        "ip('fe80::1').isLinkLocalUnicast() && ip('10.0.0.1').isGlobalUnicast() && !isIP('::ffff:1.2.3.4')",
        "cidr('::/0').containsCIDR('::1/128') && !isCIDR('10.0.0.0/33') && !ip.isCanonical('2001:DB8::1')",
        "url('https://[::1]:80/a b?k=1&k=2').getQuery() == {'k': ['1', '2']} && !isURL('../a')",
        "url('https://[::1]:80/').getHostname() == '::1' && url('/a b').getEscapedPath() == '/a%20b'",
        f"format.dns1123Label().validate({A}.model).hasValue() && !format.named('none').hasValue()",
        "!format.named('datetime').value().validate('2026-02-28T10:00:00Z').hasValue()",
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
        ("1 < 2.0 && 'a' < 1", "CEL compile error: 1:16: found no matching overload for '_<_'"),
        ("optional.of(true)", "CEL runtime error"),
        ("ip('1.2.3') == ip('1.2.3.4')", "does not appear to be an IPv4 or IPv6 address"),
        (f"lists.range({A}.cores).size() > 0", TOO_COSTLY),
        ("strings.quote(" * 30 + "'a'" + ")" * 30 + " == ''", TOO_COSTLY),
        (r"lists.range(9).all(n, !'a'.matches(r'\pL{100}')) || true", TOO_COSTLY),
        ("lists.range(8000).map(n, n).size() > 0", TOO_COSTLY),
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
        ('cel.bind(d, device, d.attributes["gpu.io"].model == "H100")', 2),
        ('// a comment\ndevice.attributes[ r"gpu.io" ].?model.orValue("") == """H100"""', 2),
        ('[device].exists(d, d.attributes["gpu.io"].model == "H100")', 20),
        ('device.attributes[device.driver].model == "H100"', 20),
    ],
)
def test_an_expression_runs_once_for_each_kind_of_device(expression, evaluations):
    selector = Selector(expression)
    devices = [device(f"uuid-{index}", "H100" if index % 2 else "A100") for index in range(20)]

    assert [selector.result(each) for each in devices * 2] == [False, True] * 20
    assert selector.evaluations == evaluations


def test_an_ordinary_selector_never_uses_up_its_budget():
    faulty = [f"GPU-{index:036}" for index in range(20)]
    selector = Selector(
        f"!({A}.uuid in {faulty}) && {A}.model.matches('(?i)^(A100|H100|H200).*$')"
        f" && {C}.memory.isGreaterThan(quantity('40Gi')) && {A}.driver.compareTo(semver('1.0.0')) >= 0"
        f" && device.attributes.all(domain, device.attributes[domain].all(name, !name.startsWith('fault')))"
    )
    budget = Budget()

    assert all(selector.result(device(f"uuid-{index}"), budget) is True for index in range(100))
    assert budget.left > ALLOWANCE


@pytest.mark.slow
def test_the_selectors_of_a_claim_share_a_budget_that_other_claims_do_not_draw_on():
    costly = [f"lists.range(9000).size() > 0 && {A}.uuid + '{index}' != ''" for index in range(32)]
    one, other = claim(*costly).options[0], claim(costly[0]).options[0]
    devices = [device(f"uuid-{index}") for index in range(100)]

    results = [one.result(each) for each in devices]

    assert results[:72] == [True] * 72
    assert TOO_COSTLY in results[72]
    assert all(other.result(each) is True for each in devices)


def test_many_selectors_of_a_request_take_one_evaluation_and_still_apply_in_order():
    excluding = [f'{A}.uuid != "faulty-{index}" // a comment' for index in range(30)]
    option = claim(*excluding, f'{A}.model != "old" || {A}.missing', f'{A}.model != "old"').options[0]

    assert [option.result(device(uuid)) for uuid in ("good", "faulty-0", "faulty-29")] == [True, False, False]
    assert option.result(device("faulty-1", "old")) is False
    assert [each.evaluations for each in (option.joined, *option.selectors)] == [4] + [0] * 32
    assert option.result(device("good", "old")).startswith("selector #30: CEL runtime error")


def test_a_claim_with_too_much_text_in_its_selectors_is_refused_before_they_are_compiled():
    spec = claim(*[f"'{'x' * 10_000}' != '{index}'" for index in range(4)])

    assert (spec.flaw, spec.options) == ("its selectors have more than 32,768 characters in all", ())


WITHOUT_RUNTIME = """
import sys
sys.modules["cel_expr_python"] = None
from tests.support.device_world import DeviceWorld
w = DeviceWorld()
w.gpu_nodes(1, 2)
w.resource_claim("c")
w.gang("claims", cpu=1, devices=["c"])
w.gang("plain", cpu=1)
w.run(2)
print(w.bound("plain"), w.bound("claims"), "cel-expr-python" in w.why("claims"))
"""


@pytest.mark.slow
def test_without_the_cel_runtime_only_pods_with_selectors_wait_and_their_reason_names_it():
    assert subprocess.check_output([sys.executable, "-c", WITHOUT_RUNTIME], text=True) == "1 0 True\n"


@pytest.mark.slow
def test_a_cluster_without_devices_does_not_load_the_cel_runtime():
    script = "import sys; from tests.support.harness import SessionWorld; "
    script += "w = SessionWorld(); w.nodes(1); w.gang('g', cpu=1); "
    script += "w.session(); print(w.bound('g'), 'cel_expr_python' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", script], capture_output=True, text=True).stdout == "1 False\n"
