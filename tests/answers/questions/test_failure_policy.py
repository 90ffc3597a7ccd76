"""The warning about Jobs that count preempted pods as failures."""

import json

import pytest

from vcsched.answers.questions.failure_policy import warnings
from vcsched.answers.questions.schema import AboutPodGroup, Gang
from vcsched.kube.http.errors import ApiError

IGNORES = {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}
EXIT_CODES = {"rules": [{"action": "FailJob", "onExitCodes": {"values": [3]}, "onPodConditions": None}]}


def gang(pods):
    held = Gang(pods, pods, 0, 0, {})
    return AboutPodGroup("ml/g", "ml/train", True, "default", 0, "", 0, held, None, None, None, None, batch_job="train")


@pytest.mark.parametrize(
    ("pods", "spec", "expected"),
    [
        (7, {}, "backoffLimit 6 and can fail after its first preemption"),
        (6, {}, "after 2 preemptions"),
        (3, {"podFailurePolicy": EXIT_CODES}, "after 3 preemptions"),
        (1, {"backoffLimit": 0}, "after its first preemption"),
        (1, {}, None),
        (7, {"podFailurePolicy": IGNORES}, None),
    ],
)
def test_the_warning_says_how_many_preemptions_end_the_job(pods, spec, expected):
    jobs = {"/apis/batch/v1/namespaces/ml/jobs/train": json.dumps({"spec": spec}).encode()}

    found = warnings(gang(pods), lambda path, _: jobs[path])

    assert [expected in text for text in found] == ([True] if expected else [])


def test_a_job_that_may_not_be_read_gives_no_warning():
    def forbidden(path, timeout_s):
        raise ApiError(403, "Forbidden", "no")

    assert warnings(gang(7), forbidden) == []
