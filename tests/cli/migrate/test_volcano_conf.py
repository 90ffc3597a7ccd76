"""The scheduler.conf that `migrate --from volcano` writes keeps the meaning of Volcano's Queues."""

import pytest
import yaml

from tests.cli.migrate.migrating import migrated
from tests.support.harness import SessionWorld
from vcsched.cli.migrate.volcano_conf import DEFAULT
from vcsched.conf.compat import differences
from vcsched.conf.reader import parse


def configuration(spec, given=None, name="team"):
    objects = [
        {"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": "Queue", "metadata": {"name": name}, "spec": spec}
    ]
    if given:
        data = {"volcano-scheduler.conf": given}
        objects.append({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "volcano"}, "data": data})
    return migrated("-f", "-", given=yaml.safe_dump_all(objects))["configuration"]


@pytest.mark.parametrize(
    ("spec", "switches"),
    [
        ({"capability": {"cpu": 4, "nvidia.com/gpu": 8}, "allowedNamespaces": ["*"]}, []),
        ({"capability": {"pods": 1}}, ["ignoresPodLimits"]),
        ({"allowedNamespaces": ["other"]}, ["ignoresAllowedNamespaces"]),
        ({"capability": {"memory.deviceclass/gpu.example.com": "8Gi"}}, ["chargesRequests"]),
        ({"deserved": {"volcano.sh/vgpu-memory": 4000}}, ["chargesRequests"]),
    ],
)
def test_a_switch_is_added_only_if_a_queue_needs_it(spec, switches):
    written = parse(configuration(spec, DEFAULT))

    assert list(differences(written.compatibility)) == switches
    assert [each.name for each in written.entries()] == [each.name for each in parse(DEFAULT).entries()]


@pytest.mark.parametrize("given", [None, DEFAULT, DEFAULT + "compatibility: {profile: reference}"])
def test_jobs_that_start_under_volcano_start_after_the_migration(given):
    spec = {"weight": 1, "capability": {"pods": 1}, "allowedNamespaces": ["other"]}
    world = SessionWorld(configuration(spec, given))
    world.nodes(1, cpu=8)
    world.queue("team")["spec"] |= spec
    world.gang("job", pods=2, cpu=1, queue="team")

    world.session(2)

    assert world.bound("job") == 2


def test_a_named_switch_and_the_size_of_the_cluster_in_the_root_change_nothing():
    named = DEFAULT + "compatibility: {ignoresPodLimits: false} # on purpose\n"

    assert configuration({"capability": {"pods": 1}}, named) == named
    assert configuration({"capability": {"pods": 110}}, name="root") == DEFAULT
