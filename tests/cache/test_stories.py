"""Whatever happens in whatever order: everything kept equals its recomputation (docs/design.md#invariants)."""

import pytest
from hypothesis import given

from tests.support.generators.configurations import CONFIGURATIONS
from tests.support.generators.effort import examples
from tests.support.generators.faults import no_faults
from tests.support.stories.events import Event, stories
from tests.support.stories.story import Story
from tests.support.verify import verify


@pytest.mark.slow
@pytest.mark.parametrize("conf", CONFIGURATIONS.values(), ids=CONFIGURATIONS.keys())
@examples(20)
@given(events=stories)
def test_all_that_is_kept_follows_from_the_objects_after_every_event_and_session(
    conf: str, events: list[Event]
) -> None:
    with no_faults():
        story = Story(conf)
        for event in events:
            story.tell(event)
            verify(story.cache)
