"""HyperNode: one domain of the network, such as a rack (spec 01 §12.3)."""

from vcsched.kube.objects.base import LabelSelector, Object, Wire, part


class ExactMatch(Wire, frozen=True, kw_only=True):
    name: str = ""


class RegexMatch(Wire, frozen=True, kw_only=True):
    pattern: str = ""


class MemberSelector(Wire, frozen=True, kw_only=True):
    """Selects members of a HyperNode. Exactly one field is set. Only `exact_match` can select other HyperNodes."""

    exact_match: ExactMatch | None = None
    regex_match: RegexMatch | None = None
    label_match: LabelSelector | None = None


class HyperNodeMember(Wire, frozen=True, kw_only=True):
    """A member entry of a HyperNode. `type` is "Node" or "HyperNode"."""

    type: str = ""
    selector: MemberSelector = part(MemberSelector)


class HyperNodeSpec(Wire, frozen=True, kw_only=True):
    tier: int = 0
    tier_name: str = ""
    members: tuple[HyperNodeMember, ...] = ()


class HyperNode(Object, frozen=True, kw_only=True):
    spec: HyperNodeSpec = part(HyperNodeSpec)
