"""Whatever happens to pods, claims and volumes: nothing is lost, promised twice or bound where it cannot be reached."""

import pytest

from tests.resources.volumes.living import StorageLife
from tests.support.generators.effort import SEED
from vcsched.resources.volumes.storage import Storage


@pytest.mark.seeded
@pytest.mark.slow
@pytest.mark.parametrize("number", range(20))
def test_what_is_chosen_is_written_or_free_again(number: int) -> None:
    life = StorageLife(1000 * SEED + number)

    for _ in range(40):
        life.step()
    for _ in range(20):  # a node that failed a pod is passed over for ten sessions
        life.play()
        life.store()
    life.play()

    storage = life.cache.part(Storage)
    waiting = [
        task.key
        for task in life.cache.cluster_state.tasks.values()
        if task.node is not None and not task.pod.spec.node_name
    ]
    assert waiting == []
    assert dict(storage.choices.jobs) == {}
