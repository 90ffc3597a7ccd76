"""Where schedulers divide the cluster by a hash, a reason names the shard that it is true of."""

from dataclasses import replace

from tests.support.harness import SessionWorld


def test_reasons_name_the_shard(world: SessionWorld) -> None:
    world.cache.options = replace(world.cache.options, is_part=True, shard="volcano-1 of 3")
    world.nodes(2, cpu=2)
    world.gang("wide", pods=5, cpu=1)
    world.pod("lone", gang="elsewhere", cpu=1)

    world.session()

    assert world.why("wide").startswith("in shard volcano-1 of 3, whose nodes are the only ones that this job can use")
    assert world.why("wide").endswith("use fewer shards, or add nodes that hash to this one")
    assert world.why("elsewhere").startswith("PodGroup default/elsewhere is not in shard volcano-1 of 3")
