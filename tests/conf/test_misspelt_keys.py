"""A misspelt key that would turn all plugins off refuses the file."""

import pytest

from vcsched.conf.findings import ConfigurationError
from vcsched.conf.reader import parse


def test_a_list_under_an_unknown_key_is_refused_where_there_are_no_tiers():
    with pytest.raises(ConfigurationError, match="did you mean tiers"):
        parse("actions: allocate\nteirs: [{plugins: [{name: gang}]}]")


def test_a_list_under_an_unknown_key_is_refused_where_a_tier_has_no_plugins():
    with pytest.raises(ConfigurationError, match="did you mean plugins"):
        parse("actions: allocate\ntiers: [{plugins: [{name: gang}]}, {plugin: [{name: predicates}]}]")


def test_an_unknown_key_beside_the_tiers_is_only_a_warning():
    configuration = parse("actions: allocate\nnotes: [a]\ntiers: [{plugins: [{name: gang}]}]")

    assert [entry.name for entry in configuration.tiers[0].plugins] == ["gang"]
