"""A cluster for the tests of Kueue's flavors."""

from tests.cli.migrate.migrating import HERE, migrated
from tests.support.mixed_gpus import TREE, Mixed

TEXT = (HERE / "kueue-types.yaml").read_text()


def cluster(text=TEXT, h100=5, t4=5):
    world = Mixed(TREE, h100=h100, t4=t4)
    for name, spec in migrated("-f", "-", given=text)["specs"].items():
        world.queue(name)["spec"] |= spec
    return world
