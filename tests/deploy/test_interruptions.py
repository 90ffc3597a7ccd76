"""When the chart renders the policy for interrupted pods. tests/e2e/test_interruptions.py tries it."""

import pytest

from tests.deploy.rendering import chart, kustomization
from tests.deploy.test_routing import POLICIES

pytestmark = pytest.mark.slow

POLICY = "MutatingAdmissionPolicy/vcsched-interruptions"


def test_it_comes_with_the_other_policies_where_the_api_server_has_its_kind():
    assert chart(POLICIES)[POLICY]["spec"] == kustomization("admission/interruptions")[POLICY]["spec"]
    assert POLICY not in chart()
    assert POLICY not in chart(POLICIES, custom={"admission_enable": False})


def test_it_follows_the_names_of_the_release_and_the_scheduler():
    objects = chart(POLICIES, release="batch", custom={"scheduler_name": ["one", "two"]})
    (condition,) = objects["MutatingAdmissionPolicy/batch-interruptions"]["spec"]["matchConditions"]

    assert "['one', 'two']" in condition["expression"]
    assert objects["MutatingAdmissionPolicyBinding/batch-interruptions"]["spec"] == {
        "policyName": "batch-interruptions"
    }
