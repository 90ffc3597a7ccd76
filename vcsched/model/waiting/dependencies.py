"""The reasons of a job that waits for other jobs."""

from typing import Final

from vcsched.kube.keys import AFTER
from vcsched.model.waiting.codes import DEPENDENCY, INVALID
from vcsched.model.waiting.notes import Message

AS_CAUSE: Final[dict[Message, str]] = {}
"""For each message, its wording when it explains to a dependent job why the job `{name}` cannot start. The default is
`{name}: ` and the sentence.
"""
FOR_SUBMIT: Final[dict[Message | None, str]] = {}
"""For each message, its wording in `submit`, where the job does not exist yet and the advice names an option instead of
an annotation.
"""


def _stuck_on(problem: str, option: str = "change --after") -> Message:
    """Build the message for a job whose dependency has this `problem`.

    Two variants of the message are registered too, in `AS_CAUSE` and `FOR_SUBMIT`. `option` is the advice that `vcsched
    submit` gives. If `option` is empty, no advice is appended, so `problem` must contain it.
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
