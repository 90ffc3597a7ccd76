"""A typing error that would turn a plugin off refuses the file."""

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


START = "actions: allocate\ntiers:\n- plugins:\n  - name: gang\n"
KNOWN = ("gang", "drf", "nodegroup")


@pytest.mark.parametrize(
    ("rest", "line", "named"),
    [
        ("  plugins:\n  - name: drf", 5, "gang"),
        ("  plugins:", 5, "gang"),
        ("    name: drf", 5, "gang"),
        ("tiers:\n- plugins:\n  - name: drf", 5, "gang"),
        ("- name: nodegroup", 5, "nodegroup"),
        ("- name: nodegruop", 5, "nodegruop"),
        ("- name: nodegroup\n  arguments: {a: 1}", 5, "nodegroup"),
        ("  name: nodegroup", 5, "nodegroup"),
        ("name: nodegroup", 5, "nodegroup"),
        ("    plugins:\n    - name: nodegroup", 5, "nodegroup"),
        ("plugins:\n- name: nodegroup", 5, "nodegroup"),
        ("configurations:\n- plugins:\n  - name: nodegroup", 6, "nodegroup"),
        ("  - plugins:\n    - name: nodegroup", 5, "nodegroup"),
        ("  - nmae: nodegroup", 5, "nmae"),
        ("  - nodegroup:", 5, "nodegroup"),
        ("- nmae: nodegroup", 5, "nmae"),
        ("- plugin: {name: nodegroup}", 5, "plugin"),
        ("  - arguments: {a: 1}", 5, "arguments"),
        ("---\n- plugins:\n  - name: nodegroup", 5, "nodegroup"),
    ],
)
@pytest.mark.parametrize("profile", ["default", "reference"])
def test_an_error_that_loses_a_plugin_is_refused_with_its_line(rest, line, named, profile):
    with pytest.raises(ConfigurationError) as caught:
        parse(f"{START}{rest}\ncompatibility: {{profile: {profile}}}", known_plugins=KNOWN)

    (finding,) = (each for each in caught.value.findings if each.refuses or each.line == line)
    assert (finding.line, named in finding.message) == (line, True)


@pytest.mark.parametrize(
    ("rest", "names"),
    [
        ("    name: gang", ["gang"]),
        ("  plugins:\n  - name: gang\n  - name: drf", ["gang", "drf"]),
        ("- plugins:\n  plugins:\n  - name: drf", ["gang", "drf"]),
        ("  - name: gang\n    name: drf", ["gang", "drf"]),
        ("    arguments: {a: 1}\n    arguments: {a: 2}\nactions: allocate", ["gang"]),
        ("  - {<<: {name: nodegroup}, name: drf}", ["gang", "drf"]),
        ("  name: first", ["gang"]),
        ("---", ["gang"]),
        ("---\nname: notes", ["gang"]),
        ("- name: gang", ["gang"]),
        ("  -", ["gang", ""]),
    ],
)
def test_a_repeated_or_stray_key_that_loses_no_plugin_is_accepted(rest, names):
    assert [entry.name for entry in parse(START + rest, known_plugins=KNOWN).entries()] == names


def test_a_forgotten_dash_that_is_no_yaml_is_named_as_a_likely_cause():
    with pytest.raises(ConfigurationError, match="missing dash"):
        parse(f"{START}  name: drf\n    enablePreemptable: false")
