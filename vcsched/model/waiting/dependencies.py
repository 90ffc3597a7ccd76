"""The reasons of a job that waits for other jobs."""

from __future__ import annotations

from typing import Final

from vcsched.kube.keys import AFTER
from vcsched.model.waiting.codes import DEPENDENCY, INVALID
from vcsched.model.waiting.notes import Message

_OR_CHANGE: Final = f"or change this job's annotation {AFTER}"

WAITS: Final = Message(DEPENDENCY, "it waits for {job} to {end}{others}", "it waits for other jobs")
UNSUCCESSFUL: Final = Message(DEPENDENCY, "it waits for {job}, which {fate}; {remedy} again, " + _OR_CHANGE)
MISSING: Final = Message(
    DEPENDENCY, "it waits for {job}, which does not exist in its namespace; submit that, " + _OR_CHANGE
)
AMBIGUOUS: Final = Message(DEPENDENCY, "it waits for {job}, which may be {choices}; write one of them in " + AFTER)
UNWATCHED: Final = Message(
    DEPENDENCY, "it waits for {job}, whose end the scheduler cannot see; check its --gangs-from, " + _OR_CHANGE
)
CIRCULAR: Final = Message(DEPENDENCY, "its dependencies are circular: {cycle}; change one annotation " + AFTER)
BEHIND: Final = Message(DEPENDENCY, "it waits for {job}, which cannot start: {cause}")
MALFORMED: Final = Message(INVALID, "annotation " + AFTER + ": {flaw}")
NOT_RESUMED: Final = (
    "it waits for the `podgroup` controller to resume it; if that is absent or older, run `vcsched resume {job}`"
)
AWAITS_QUOTA: Final = "{obstacle} for its pods"
HOLD_EACH_OTHER: Final = (
    "; it and {other} are both incomplete and hold each other's quota: `vcsched suspend` of one frees its part"
)
IS_SUSPENDED: Final = " ({job} is suspended)"
BEHIND_SUSPENDED: Final = " ({job} depends on {cause}, which is suspended)"
DEADLINE_RUNS: Final = "; its Job's activeDeadlineSeconds count meanwhile, so set them on the pod template instead"
