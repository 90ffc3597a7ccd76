"""The messages that explain why a job is still waiting for the jobs that it depends on."""

from typing import Final

from vcsched.kube.keys import AFTER
from vcsched.model.waiting.codes import DEPENDENCY, INVALID
from vcsched.model.waiting.notes import Message

AS_CAUSE: Final[dict[Message, str]] = {}
"""For each message, the wording to use when the problem belongs to another job, `{name}`, that this job waits for.

A message without an entry is shown as `{name}: ` followed by its normal sentence.
"""
FOR_SUBMIT: Final[dict[Message | None, str]] = {}
"""For each message, the wording that `vcsched submit` prints.

The job does not exist yet at that point, so the advice names a command-line option instead of an annotation.
"""


def _stuck_on(problem: str, option: str = "change --after") -> Message:
    """Build the message for a job that cannot start because of a `problem` with a job that it depends on.

    The message ends with the advice to change the job's annotation. Two variants are registered too, in `AS_CAUSE` and
    `FOR_SUBMIT`. The variant for `vcsched submit` gives `option` as its advice. If `option` is empty, no variant gets
    any advice appended, so `problem` must contain the advice.
    """

    def wording(who: str, advice: str) -> str:
        return who + " waits for {job}, " + problem + (f", or {advice}" if option else "")

    message = Message(DEPENDENCY, wording("it", f"change this job's annotation {AFTER}"))
    AS_CAUSE[message] = wording("{name}", "change {name}'s annotation " + AFTER)
    FOR_SUBMIT[message] = wording("it", option)
    return message


WAITS: Final = Message(DEPENDENCY, "it waits for {job} to {end}{others}", "it waits for other jobs")
UNSUCCESSFUL: Final = _stuck_on("which {fate}; {remedy} again", "give --after any:{job} to start after any end")
MISSING: Final = _stuck_on("which does not exist in its namespace; submit that")
AMBIGUOUS: Final = _stuck_on("which may be {choices}; write one of them in " + AFTER, "")
UNWATCHED: Final = _stuck_on("whose end the scheduler cannot see; check its --gangs-from")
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
