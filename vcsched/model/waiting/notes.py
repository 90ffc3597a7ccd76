"""Why a job or pod is pending, and what was last reported about it."""

import re
from dataclasses import dataclass, field
from functools import lru_cache
from typing import NamedTuple

from vcsched.model.waiting import codes

_NUMBERS = re.compile(r"\d[\d.,]*")


@lru_cache(maxsize=1024)  # many pending jobs have the same sentence
def _without_numbers(sentence: str) -> str:
    return _NUMBERS.sub("#", sentence)


class Message:
    """The template of a reason or a note about a pending job; see the module `messages`.

    Calling it with a keyword argument for each placeholder returns a `Why`.

    - `code`: the reason's code. It is "" for a note, which is a remark that accompanies a reason.
    - `brief`: the text for pod conditions, without facts that go stale. A note with an empty `brief` is left out of pod
      conditions.
    - `asks_no_nodes`: if set, more nodes would not help the job, even if they usually do for this `code`.
    """

    def __init__(self, code: str, sentence: str, brief: str | None = None, *, asks_no_nodes: bool = False) -> None:
        self.code = code
        self.sentence = sentence
        self.brief = sentence if brief is None else brief
        self.asks_no_nodes = asks_no_nodes

    def __call__(self, **facts: object) -> Why:
        return Why(self.code, self.sentence.format_map(facts), self.brief.format_map(facts), message=self, facts=facts)

    def __deepcopy__(self, memo: object) -> Message:
        return self  # messages are compared by identity


class DomainNeed(NamedTuple):
    """Says which topology domains would suit a gang. The gang must fit into one of them.

    `tree` is the key of the domain tree. `tier` and `is_exact` are the arguments for `DomainTree.within`.
    """

    tree: tuple[str, ...]
    tier: int
    is_exact: bool


@dataclass(slots=True)
class Why:
    """One obstacle of a job: its code in `stage`, and a sentence for users.

    - `cause`: tells apart the obstacles that have the same code. If it is empty, the sentence without its numbers is
      used.
    - `text`: Volcano's message for this case, if Volcano has one.
    - `message`, `facts`: for a built-in obstacle, the template and the values that were filled in. The template's brief
      form is then the `cause`.
    - `context`: an extra key for detecting changes. If only this key changes, the PodGroup's condition is rewritten,
      but the pods' conditions are not.
    - `remark`: has no effect.
    """

    stage: str = ""
    sentence: str = ""
    cause: str = ""
    text: str = ""
    context: str = ""
    remark: str = ""
    message: Message | None = None
    facts: dict[str, object] = field(default_factory=dict)
    domain: DomainNeed | None = None  # the kind of topology domain that a gang needs and did not find
    holder: str = ""  # the key of the job whose hold is the obstacle

    @property
    def brief(self) -> str:
        """The sentence without the facts that go stale."""
        return self.sentence if self.message is None else self.cause

    @property
    def obstacle(self) -> str:
        """A key that identifies the obstacle regardless of its numbers. The job's reason is reported again when the key
        changes.
        """
        return f"{self.stage}: {self.cause or _without_numbers(self.sentence)}"

    @property
    def is_lack_of_nodes(self) -> bool:
        """Whether adding a node could help, which autoscalers need to know."""
        return codes.nodes_help(self.stage) and not (self.message is not None and self.message.asks_no_nodes)

    @property
    def reason(self) -> str:
        """The code as a Kubernetes reason, such as `QueueLimit`."""
        return codes.as_reason(self.stage)


class Invalid(NamedTuple):
    """Why a job is invalid. It has Volcano's reason and message for the case (spec 05 §3.1)."""

    reason: str
    message: str


class LastReport:
    """What was last reported about a pending job. The texts are empty before the first report.

    - `obstacle`, `context`, `code`, `sentence`: the key, context, code and sentence of the reported diagnosis.
    - `at`: when the report was made.
    - `other`: a different obstacle that is not reported yet.
    - `since`: when `other` appeared.
    - `doubts`: for each pod that was reported as schedulable but no longer fits, the time when it stopped fitting. The
      keys are uids.
    """

    __slots__ = ("asks", "at", "code", "context", "doubts", "obstacle", "other", "sentence", "since")

    def __init__(self, obstacle: str, at: float, code: str = "", sentence: str = "", context: str = "") -> None:
        self.obstacle = obstacle
        self.context = context
        self.at = at
        self.code = code
        self.sentence = sentence
        self.asks = False  # whether its pods were told to ask a detected autoscaler
        self.other = ""
        self.since = 0.0
        self.doubts: dict[str, float] = {}


class PodReport(NamedTuple):
    """A diagnosis in the form that is written to pods.

    - `brief`: the text for the pods' conditions.
    - `obstacle`: the key of the diagnosis.
    - `sentence`: the text for events.
    """

    brief: str = ""
    obstacle: str = ""
    sentence: str = ""


@dataclass(slots=True)
class WrittenCondition:
    """The PodScheduled condition that was last written to a pending pod.

    `text` is the condition's whole message. `obstacle` is the key of the diagnosis behind it, or None if another
    process wrote the condition.
    """

    reason: str
    text: str
    obstacle: str | None
    nominated: str
