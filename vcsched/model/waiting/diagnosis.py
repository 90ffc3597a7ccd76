"""`Diagnosis`, which has all known reasons why one job is pending, and joins them into texts for users."""

from typing import TYPE_CHECKING

from vcsched.model.waiting import codes

if TYPE_CHECKING:
    from vcsched.model.waiting.notes import LastReport, Why


class Diagnosis:
    """Everything that is known about why one job is pending.

    - `causes`: the obstacles, all of which must go before the job starts. The obstacle that is likely to last longest
      comes first, and gives the diagnosis its `code`. The list is empty if no obstacle is known.
    - `scopes`: phrases that precede the causes and say what they apply to, such as "in shard a".
    - `notes`: remarks that follow the causes, for example about a pause, or about what prevents an eviction.

    `key` and `sentence` are built on first use, so the three lists must be complete by then.
    """

    __slots__ = ("_key", "_sentence", "asks", "causes", "notes", "scopes")

    def __init__(self, causes: list[Why]) -> None:
        self.causes = causes
        self.scopes: list[Why] = []
        self.notes: list[Why] = []
        self.asks: bool | None = None  # whether its pods ask an autoscaler; None: if nodes would remove all causes
        self._key = self._sentence = ""

    @property
    def code(self) -> str:
        return self.causes[0].stage if self.causes else ""

    @property
    def sentence(self) -> str:
        """The full explanation, with current numbers. It is used in answers, in events and in the PodGroup's
        condition.
        """
        self._sentence = self._sentence or self._written(is_brief=False)
        return self._sentence

    @property
    def brief(self) -> str:
        """The explanation without facts that go stale, such as counts of free GPUs.

        It is written to the conditions of the job's pods, from which the history takes it.
        """
        return self._written(is_brief=True)

    @property
    def key(self) -> str:
        """A value that changes whenever the conditions of the job's pods must be rewritten."""
        if not self._key:
            self._key = "; ".join([part.obstacle for part in self.causes + self.scopes + self.notes if part.brief])
        return self._key

    @property
    def context(self) -> str:
        """A value that changes whenever the PodGroup's condition must be rewritten although `key` is unchanged."""
        return self.causes[0].context if self.causes else ""

    def repeats(self, said: LastReport) -> bool:
        """Return whether this diagnosis equals the last report, apart from its numbers."""
        return said.obstacle == self.key and said.context == self.context

    @property
    def nodes_help(self) -> bool:
        """Whether an autoscaler should add nodes."""
        return all(cause.is_lack_of_nodes for cause in self.causes) if self.asks is None else self.asks

    @property
    def reason(self) -> str:
        """The reason for a Kubernetes condition.

        It is the code of the first cause that more nodes would not remove. If there is no such cause, it is the code of
        the first cause.
        """
        return codes.as_reason(next((cause.stage for cause in self.causes if not cause.is_lack_of_nodes), self.code))

    def _written(self, *, is_brief: bool) -> str:
        text = "; also, ".join(_texts(self.causes, is_brief))
        if not (self.scopes or self.notes):
            return text
        return "; ".join([": ".join([*_texts(self.scopes, is_brief), text]), *_texts(self.notes, is_brief)])


def _texts(parts: list[Why], is_brief: bool) -> list[str]:
    return [text for part in parts if (text := part.brief if is_brief else part.sentence)]
