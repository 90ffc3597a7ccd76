"""The vcjobs that are read for a question."""

import asyncio

import msgspec
import pytest

from vcsched.answers.questions.vcjobs import with_vcjobs


def vcjob(name, phase):
    return {"metadata": {"namespace": "a", "name": name, "uid": "u"}, "status": {"state": {"phase": phase}}}


def manifests_for(question, args, read):
    async def ask(_, given):
        return given

    return asyncio.run(with_vcjobs(ask, read)(question, args)).get("vcjob_manifests")


@pytest.mark.parametrize(
    ("question", "args", "keys"),
    [
        ("when", {}, ["a/waits-u"]),
        ("starts", {}, ["a/waits-u"]),
        ("listing", {"start": "yes"}, ["a/waits-u"]),
        ("listing", {}, []),
    ],
)
def test_only_questions_about_starts_get_the_manifests_of_pending_vcjobs(question, args, keys):
    listed = msgspec.json.encode({"items": [vcjob("waits", "Pending"), vcjob("runs", "Running")]})

    assert list(manifests_for(question, args, lambda *_: listed) or {}) == keys


def test_a_question_is_asked_although_vcjobs_cannot_be_listed():
    def read(*_):
        raise TimeoutError

    assert manifests_for("when", {}, read) == {}
