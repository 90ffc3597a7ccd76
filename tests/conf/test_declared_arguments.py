"""Reading an argument declares it, for `check-conf` and the reference page."""

import pytest
from click.testing import CliRunner

from vcsched.cli.check_conf import check_conf
from vcsched.conf.arguments import Argument, Arguments
from vcsched.framework.registry import Registry


def reading(values):
    warnings = []
    return Arguments(values, "plugin p", lambda _, sentence: warnings.append(sentence)), warnings


@pytest.mark.parametrize("plugin", sorted(Registry().plugin_names()))
def test_every_argument_of_a_built_in_plugin_has_a_meaning(plugin):
    args, warnings = reading({})
    Registry().build_plugin(plugin, args)
    described = {each.key for each in args.declared() if each.about}
    sections = {key.partition(": ")[0] for key in described}
    assert set(args.asked()) - described - sections == set(), 'read them with about="Its meaning.", then make docs'
    assert warnings == []


def test_a_section_declares_and_checks_its_own_keys():
    args, warnings = reading({"limits": {"cpu": 101, "cpus": 1}})
    assert args.section("limits").int("cpu", 80, about="Percent.", least=0, most=100) == 80
    assert warnings == ["plugin p, limits: argument cpu is 101, not an integer from 0 to 100; the default 80 is used"]
    assert args.declared() == (Argument("limits: cpu", "integer from 0 to 100", 80, "Percent."),)
    assert args.unasked() == ("limits: cpus",)


@pytest.mark.parametrize(("value", "names"), [("a, b,", ("a", "b")), (["a", "a"], ("a",)), (None, ()), (3, ())])
def test_names_are_a_list_or_a_string_with_commas(value, names):
    args, warnings = reading({"k": value})
    assert args.names("k") == names
    assert len(warnings) == (value == 3)


def test_check_conf_lists_the_arguments_of_the_plugins_in_a_file():
    conf = "actions: allocate\ntiers:\n- plugins:\n  - name: binpack\n"
    result = CliRunner().invoke(check_conf, ["-", "-o", "wide"], input=conf)
    assert "  binpack.weight (integer, default 1)  Factor of the score; 0 turns it off.\n" in result.output
