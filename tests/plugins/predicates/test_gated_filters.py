"""What kube-scheduler filters under feature gates: declared features, and tolerations that compare numbers."""

import pytest

from tests.support.plugins.configuring import WorldWithOptions, conf


@pytest.mark.parametrize(
    ("operator", "value", "is_on", "nodes"),
    [
        ("Gt", "900", True, {"950"}),
        ("Lt", "950", True, {"900", "-5"}),
        ("Gt", "0900", True, set()),
        ("Gt", "9223372036854775808", True, set()),
        ("Gt", "900", False, set()),
    ],
)
def test_a_toleration_compares_numbers_under_its_gate(operator, value, is_on, nodes):
    world = WorldWithOptions(compares_tolerations=is_on)
    for level in ("900", "950", "-5", "+999", "high"):
        world.node(level, cpu=1, taints=[f"sla={level}:NoSchedule"])
    world.gang("job", pods=5, min_member=1, cpu=1, tolerations=[{"key": "sla", "operator": operator, "value": value}])
    world.session()
    assert set(world.binds().values()) == nodes


def restarts_all(spec):
    spec["containers"][0]["restartPolicyRules"] = [{"action": "RestartAllContainers"}]


def host_network_in_user_namespace(spec):
    spec.update(hostNetwork=True, hostUsers=False)


def post_quantum_certificate(spec):
    sources = [{"configMap": {"name": "ca"}}, {"podCertificate": {"keyType": "MLDSA65"}}]
    spec["volumes"] = [{"name": "identity", "projected": {"sources": sources}}]


def bind_mount_options(spec):
    mounts = [{"name": "token", "mountPath": "/token"}, {"name": "data", "bindMountOptions": ["noexec"]}]
    spec["initContainers"] = [{"name": "prepare", "volumeMounts": mounts}]


@pytest.mark.parametrize("is_on", [True, False])
@pytest.mark.parametrize(
    ("use", "feature"),
    [
        (restarts_all, "RestartAllContainersOnContainerExits"),
        (host_network_in_user_namespace, "UserNamespacesHostNetworkSupport"),
        (post_quantum_certificate, "PodCertificateMLDSA"),
        (bind_mount_options, "VolumeBindMountOptions"),
    ],
)
def test_a_pod_needs_a_node_that_declares_its_features(use, feature, is_on):
    world = WorldWithOptions(checks_declared_features=is_on)
    world.node("old", cpu=100)
    world.node("new", cpu=2)["status"]["declaredFeatures"] = [feature]
    world.gang("plain", cpu=1).pods[0]["spec"]["containers"][0]["volumeMounts"] = [{"name": "token"}]
    use(world.gang("needs", cpu=1).pods[0]["spec"])
    world.session()
    assert world.binds() == {"default/plain-0": "old", "default/needs-0": "new" if is_on else "old"}


@pytest.mark.parametrize("profile", ["default", "reference"])
def test_a_waiting_pod_starts_when_a_node_declares_all_its_features(profile):
    text = conf(["gang", "predicates"], compatibility={"profile": profile})
    world = WorldWithOptions(text, checks_declared_features=True)
    node = world.node("n", cpu=2)
    node["status"]["declaredFeatures"] = ["RestartAllContainersOnContainerExits"]
    spec = world.gang("needs", cpu=1).pods[0]["spec"]
    restarts_all(spec)
    bind_mount_options(spec)
    world.session(2)
    assert world.binds() == {}

    node["status"]["declaredFeatures"].append("VolumeBindMountOptions")
    world.upsert([node])
    world.session()

    assert world.binds() == {"default/needs-0": "n"}
