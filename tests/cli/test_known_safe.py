"""What a bug report keeps of configuration, flags and logs."""

import json
import logging

import pytest
import yaml

from vcsched.cli import shipped
from vcsched.cli.text.known_safe import MARK, KnownSafe
from vcsched.daemon.klog import JsonFormatter, KlogFormatter

PLUGIN = "tiers: [{{plugins: [{{name: {}, arguments: {{{}}}}}]}}]"
FORMATS = pytest.mark.parametrize("formatter", [KlogFormatter(), JsonFormatter()], ids=["text", "json"])


def logged(formatter, file, message, level=logging.WARNING):
    return formatter.format(logging.LogRecord("a", level, file, 1, message, (), None)) + "\n"


@FORMATS
@pytest.mark.parametrize(
    "text",
    [
        "metrics: {elasticsearch.password: 'open, sesame', type: prometheus}",
        "own: &word sesame\nmetrics: {elasticsearch.password: *word}",
        'metrics: {elasticsearch.password: "open\\"sesame"}',
        "metrics: {address: 'me:sesame@host:9090'}",
        "metrics: {elasticsearch.password:sesame}",
        "metrics: {elasticsearch.password: 'sesame",
        "actions: allocate # the password is sesame",
        "sesame",
        PLUGIN.format("own", "header: 'Authorization: Bearer sesame'"),
        PLUGIN.format("own", "binpack.weight: sesame"),
        PLUGIN.format("binpack", "unknown: [{a: sesame}]"),
        PLUGIN.format("extender", "extender.urlPrefix: 'https://me:open@sesame@host/path'"),
        PLUGIN.format("extender", "extender.predicateVerb: 'filter?key=sesame'"),
        "networkTopologyDiscovery: [{source: ufm, credentials: {word: sesame}}]",
    ],
)
def test_a_secret_is_neither_in_the_configuration_nor_in_the_log_that_repeats_it(text, formatter):
    safe = KnownSafe()
    log = "".join(logged(formatter, "loader.py", line, logging.INFO - 2) for line in text.splitlines())

    assert "sesame" not in safe.configuration(text) + safe.log(log)


def test_a_number_is_no_safer_than_a_word():
    assert "123456" not in KnownSafe().configuration("metrics: {elasticsearch.password: 123456}")


@pytest.mark.parametrize(
    "text",
    [
        shipped.CONFIGURATION.read_text(),
        PLUGIN.format("binpack", "binpack.resources: a.io/b, binpack.resources.a.io/b: 2"),
        PLUGIN.format("usage", "thresholds: {cpu: 80}"),
        "configurations: [{name: gangpreempt, arguments: {maxDomains: 3}}]\ncompatibility: {profile: reference}",
    ],
)
def test_what_decides_about_scheduling_is_kept(text):
    assert yaml.safe_load(KnownSafe().configuration(text)) == yaml.safe_load(text)


def test_the_shipped_flags_are_kept_and_unknown_values_are_not():
    flags = ["vcsched", *shipped.scheduler_flags(), *shipped.controllers_flags(), "--default-queue", "ours"]
    secrets = ["--history-url=me:sesame@host", "--own=sesame", "--database", "sesame", "--enable-pprof", "-psesame"]

    assert KnownSafe().arguments(flags) == flags
    assert "sesame" not in str(KnownSafe().arguments(secrets))


@FORMATS
def test_a_log_keeps_vcsched_s_own_messages_without_the_withheld_values_that_they_quote(formatter):
    safe = KnownSafe()
    safe.configuration(PLUGIN.format("extender", "extender.urlPrefix: 'http://me:a@host/?key=\"sesame'"))
    log = logged(formatter, "endpoint.py", 'http://host/?key="sesame is down')
    log += logged(formatter, "own_plugin.py", "Authorization: Bearer other\nand more")

    kept = safe.log(log)

    assert [word in kept for word in ("is down", "own_plugin.py", MARK)] == [True] * 3
    assert [word in kept for word in ("sesame", "other", "more")] == [False] * 3
    assert not isinstance(formatter, JsonFormatter) or all(map(json.loads, kept.splitlines()))
