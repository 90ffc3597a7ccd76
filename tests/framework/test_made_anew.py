"""Jobs that are deleted and made again under their name between two sessions, as by `kubectl replace --force`."""

from tests.support.harness import SessionWorld


def test_a_job_that_is_gone_waits_for_nothing_though_there_is_another_of_its_name(world: SessionWorld) -> None:
    """It would be tried when its ground gives way, and has no queue any more: that ended the whole action."""
    world.nodes(1, cpu=1)
    world.running("blocker", on="n-0", cpu=1)
    waiting = world.gang("waits", cpu=1, phase="Inqueue")
    world.session()
    old = world.job("waits")
    assert old.blocked is not None
    objects = [waiting.group, *waiting.pods]
    for obj in objects:
        world.delete(obj)
    world.upsert([{**obj, "metadata": {**obj["metadata"], "uid": f"{obj['metadata']['uid']}'"}} for obj in objects])

    world.session()

    assert old.blocked is None
    assert world.job("waits") is not old
    assert world.job("waits").blocked is not None
