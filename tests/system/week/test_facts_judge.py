"""The judge accepts the true answers of `explain`, and finds each fact that a test falsifies."""

import re

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster.answers import Answers
from tests.system.week.company.small_companies import company_of
from tests.system.week.figures import figures
from tests.system.week.judge import facts, reasons
from tests.system.week.judge.judge import Judge
from tests.system.week.judge.phrases import says
from tests.system.week.judge.sentences import DISAGREES, FACT, faults_of, with_pod_note, written
from tests.system.week.judge.situation import Situation
from tests.system.week.judge.view import View
from tests.system.week.reason_scenes import SCENES, settled
from vcsched.model.waiting import messages

__all__ = ["company_of"]

_NUMBER = re.compile(r"(?<![\w.:-])\d+(?:\.\d+)?(?![\d:-])")
_BEFORE_NAMES = "queue ", "rack ", "job/", "Quota ", "^a/"
_NAME = re.compile("|".join([*(rf"(?<={each})[\w-]+" for each in _BEFORE_NAMES), r"\b[ah]\d\b", r"\w{4,}(?= uses)"]))


def asked(cluster, job):
    """Return the situation, and the key and the answer of a job."""
    answers, key = Answers(cluster), f"{job.team}/{job.name}"
    return Situation(cluster.api, cluster.clock.now, answers), key, answers.explain(key)


def not_accepted(verdicts):
    return {str(each): each.result for each in verdicts if each.result in (facts.WRONG, facts.UNCHECKED)}


def falsified(value, is_exact):
    """Yield a value with each of its numbers, times and names changed in turn. Where the judge knows only limits, the
    change is large."""
    changes = {
        _NUMBER: lambda text: f"{float(text) + 1 if is_exact else 100 * float(text) + 100:g}",
        re.compile(r"\d(?=:\d\d)"): lambda text: str(abs(int(text) - 1)) if is_exact else None,
        re.compile(r"UTC( on \S+)?"): lambda text: "UTC on 2099-01-01",
        _NAME: lambda text: "nobody",
    }
    values = [
        value[: found.start()] + new + value[found.end() :]
        for pattern, change in changes.items()
        for found in pattern.finditer(value)
        if (new := change(found[0]))
    ]
    return values or ["something else"]


def with_only(answer, part):
    return answer | {"scopes": [], "causes": [part], "notes": []}


def accepted_falsehoods(now, key, answer, part):
    for form in "sentence", "brief":
        true = facts.check_parts(now, key, with_only(answer, part), form)
        for _, fact, result in (each for each in true if each.fact != "claim"):
            for value in falsified(part["facts"][fact], result == facts.RIGHT):
                false = part | {"facts": part["facts"] | {fact: value}}
                if not not_accepted(facts.check_parts(now, key, with_only(answer, false), form)):
                    yield f"{part['name']}.{fact}: {value!r} for {part['facts'][fact]!r}"


@pytest.mark.slow
@pytest.mark.parametrize(("scene", "names", "conf", "nodes"), SCENES, ids=[each[0].__name__ for each in SCENES])
def test_true_facts_are_accepted_and_each_falsified_one_is_found(cluster_of, company_of, scene, names, conf, nodes):
    cluster = company_of(**nodes) if conf == "company" else cluster_of(conf, **nodes)
    other = cluster_of("sharing", h100=2)
    elsewhere = asked(other, settled(other, "runs", "a", gpus=1))[:2]

    for job, name in zip(scene(cluster), names, strict=True):
        now, key, answer = asked(cluster, job)
        on_pod = with_pod_note(answer, cluster.pod_reason(job) if job.pending else "")
        parts = {part["name"]: part for part in on_pod["causes"] + on_pod["notes"]}

        assert name in parts, written(answer)
        assert not_accepted(facts.check_answer(now, key, answer) + facts.check_parts(now, key, on_pod)) == {}
        assert list(accepted_falsehoods(now, key, answer, parts[name])) == []
        assert facts.WRONG in not_accepted(facts.check_parts(*elsewhere, with_only(answer, parts[name]))).values()


def test_each_check_has_a_scene():
    assert {name for _, names, _, _ in SCENES for name in names} == facts.CHECKS.keys()


@pytest.fixture
def line(cluster_of):
    """The jobs `urgent`, `old` and `job` of team a wait in this order. `small` has passed them."""
    cluster = cluster_of("shipped", h100=1)
    settled(cluster, "first", "a", 5, gpus=6)
    for name, priority in ("old", "normal"), ("job", "normal"), ("urgent", "high"):
        settled(cluster, name, "a", 5, gpus=8, priority=priority)
    settled(cluster, "small", "a", 5, gpus=1)
    return cluster


def changed(data, path, value):
    first, *rest = path
    copy = data.copy()
    copy[first] = changed(data[first], rest, value) if rest else value
    return copy


def test_each_falsified_field_of_an_answer_is_found(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    cluster.set_capability("a", 24)
    settled(cluster, "first", "a", gpus=6, estimate_s=HOUR)
    now, key, answer = asked(cluster, settled(cluster, "gang", "a", 11 * MINUTE, size=2, gpus=8))
    falsehoods = {
        ("name",): "a/first",
        ("queue",): "b",
        ("priority",): 1000,
        ("ageSeconds",): answer["ageSeconds"] + 5,
        ("gang", "needs"): 1,
        ("gang", "created"): 1,
        ("gang", "placed"): 1,
        ("why", "stage"): "queue limit",
        ("why", "sentence"): answer["why"]["sentence"].replace("2 nodes", "9 nodes"),
        ("reservation",): None,
        ("reservation", "nodes"): ["h1"],
        ("reservation", "inSeconds"): 60,
        ("queueUsage", "resources", -1, "used"): "8",
        ("queueUsage", "resources", -1, "limit"): "8",
    }

    assert not_accepted(facts.check_answer(now, key, answer)) == {}
    for path, value in falsehoods.items():
        verdicts = facts.check_answer(now, key, changed(answer, path, value))
        assert list(not_accepted(verdicts).values()) == [facts.WRONG], path


def test_each_falsified_fact_about_the_jobs_ahead_is_found(line):
    now, key, _ = asked(line, line.jobs["job"])
    ahead = Answers(line).ahead([key])[key]
    falsehoods = {"waiting": 1, "first": "old", "passed": 2, "last": "first", "queues": [("b", 1)]}

    assert ahead == {"waiting": 2, "first": "urgent", "passed": 1, "last": "small", "queues": []}
    assert not_accepted(facts.check_ahead(now, key, ahead)) == {}
    for name, value in falsehoods.items():
        assert not_accepted(facts.check_ahead(now, key, ahead | {name: value})) == {f"ahead.{name}": facts.WRONG}


def test_a_hold_that_both_the_reason_and_the_list_of_holds_invent_is_found(cluster_of):
    cluster = cluster_of("shipped", h100=2)
    settled(cluster, "first", "a", gpus=8, estimate_s=2 * HOUR)
    settled(cluster, "gang", "a", 11 * MINUTE, size=2, gpus=8)
    now, key, answer = asked(cluster, settled(cluster, "job", "a", gpus=8))
    (hold,) = now.holds

    def found(holder, until=hold["until"], text=answer["causes"][0]["facts"]["until"]):
        now.holds = [hold | {"holder": holder, "until": until}]
        false = changed(
            changed(answer, ("causes", 0, "facts", "holder"), holder), ("causes", 0, "facts", "until"), text
        )
        return {fact for fact, result in not_accepted(facts.check_parts(now, key, false)).items() if result == "wrong"}

    assert found("a/gang") == set()
    assert found("a/nobody") == found("a/first") == {"NODE_HELD.holder"}
    assert found("a/gang", hold["until"] + HOUR, " and is expected to start at 03:00 UTC") == {"NODE_HELD.until"}


def test_a_text_that_disagrees_with_its_facts_is_wrong(cluster_of):
    cluster = cluster_of("sharing", h100=1)
    settled(cluster, "first", "a", gpus=8)
    job = settled(cluster, "job", "a", gpus=8)
    view, answer = View(cluster), asked(cluster, job)[2]
    true = answer["why"]["sentence"]
    texts = [
        true.replace("needs 8", "needs 800"),
        true.replace("first", "nobody"),
        f"{true}; queue a is below its share, which others have borrowed: 64 by queue nobody",
        "9 nodes are reserved for it and expected to be free at 23:59 UTC on 2099-01-01",
        "all is free",
    ]

    assert faults_of(view, job, true, answer) == set()
    assert [text for text in texts if (FACT, DISAGREES) not in faults_of(view, job, text, answer)] == []


@pytest.mark.parametrize(
    ("form", "figure", "kind"),
    [
        ("{who} needs {needs}", None, None),
        ("{who} needs {needs}", "faults", "wrong fact: NONE_FREE.needs"),
        ("{who} needs {needs} {more}", "facts without a check", "NONE_FREE.more"),
    ],
    ids=["true", "false", "new"],
)
def test_a_false_or_new_fact_of_the_scheduler_shows_in_the_figures(cluster_of, monkeypatch, form, figure, kind):
    fill = messages.Message.__call__
    planted = {"needs": "116"} if figure == "faults" else {"more": "soon"}
    monkeypatch.setattr(messages.NONE_FREE, "sentence", form)
    monkeypatch.setattr(messages.Message, "__call__", lambda message, **known: fill(message, **known | planted))
    cluster = cluster_of("shipped", h100=2, period_s=HOUR)
    findings = Judge(cluster).findings
    settled(cluster, "first", "a", 59 * MINUTE, size=2, gpus=8)

    settled(cluster, "job", "a", 3 * MINUTE, size=2, gpus=8)

    rows = {row.name: row for row in figures(findings)["Reasons in explain"]}
    assert {name: row.parts for name, row in rows.items() if row.parts} == ({figure: {kind: 1}} if figure else {})
    assert rows[f"{reasons.RIGHT}, %"].value == 100 * (figure != "faults")
    assert rows[f"{reasons.CHECKED}, %"].value == 100 * (figure != "facts without a check")


def test_the_facts_of_an_unknown_message_are_unchecked(line):
    now, key, answer = asked(line, line.jobs["job"])
    part = {"name": "NEW", "code": "held", "facts": {"count": "3"}, "sentence": "{count} are missing"}

    assert not_accepted(facts.check_parts(now, key, with_only(answer, part))) == {"NEW.count": facts.UNCHECKED}


@pytest.mark.parametrize(
    ("text", "data", "is_said"),
    [
        ("16", [16], True),
        ("116", [16], False),
        ("2.67 by queue nlp", [8 / 3, "queue nlp"], True),
        ("2.67 by queue nlp-2", [8 / 3, "queue nlp"], False),
        ("2111m", [19 / 9], True),
        ("2112m", [19 / 9], False),
        ("1.5Ti", [1550 * 2**30], True),
        ("48Gi", [49 * 2**30], False),
        ("nvidia.com/gpu:h100 1,024 (8 taken)", ["nvidia.com/gpu:h100", 1024, 8], True),
        ("nvidia.com/gpu:h100 8", ["nvidia.com/gpu", 8], False),
        ("job-1-7 uses 8, and others 4", ["job-1-7", 8], False),
    ],
)
def test_a_phrase_must_have_exactly_its_numbers_and_whole_names(text, data, is_said):
    assert says(text, *data) == is_said
