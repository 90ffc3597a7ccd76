"""The switches of the deliberate differences."""

import pytest

from vcsched.conf.compat import SWITCHES, Compatibility, differences, read_switch


def test_every_switch_says_why() -> None:
    assert all(switch.why.endswith(".") for switch in SWITCHES)


def test_the_default_profile_is_what_nobody_asked_for() -> None:
    assert Compatibility() == Compatibility.of("default")
    assert differences(Compatibility()) == {}


def test_the_reference_profile_takes_volcano_s_way_wherever_that_lifts_no_limit() -> None:
    reference = Compatibility.of("reference")
    omitted = {s.key for s in SWITCHES if getattr(reference, s.field) != s.reference}
    assert omitted == {"chargesRequests", "ignoresAllowedNamespaces", "ignoresPodLimits"}
    assert differences(reference).keys() == {s.key for s in SWITCHES if s.default != s.reference} - omitted


def test_a_single_switch_wins_over_the_profile() -> None:
    assert Compatibility.of("reference", role_skip=False).role_skip is False
    assert differences(Compatibility.of(victim_veto="tier")) == {"victimVeto": "tier"}


@pytest.mark.parametrize("switch", SWITCHES, ids=lambda switch: switch.key)
def test_a_switch_takes_its_values_and_no_other(switch: object) -> None:
    assert switch.default in switch.values  # type: ignore[attr-defined]
    assert switch.reference in switch.values  # type: ignore[attr-defined]
    key = switch.key  # type: ignore[attr-defined]
    for value in switch.values:  # type: ignore[attr-defined]
        assert read_switch(key, value) == value
    for value in ("reference", "true", 1, 0, None, []):
        with pytest.raises(ValueError, match=f"^compatibility switch {key} is .*; it takes "):
            read_switch(key, value)
