"""When the chart renders the policy or the webhook for interrupted pods.

tests/system/e2e/test_interruptions.py tries both.
"""

from functools import partial

import pytest

from tests.deploy.routing import POLICIES
from tests.support.deploy.chart_parts import THE_CONTROLLERS, container
from tests.support.deploy.rendering import BEFORE_POLICIES, chart, kustomization

pytestmark = pytest.mark.slow

POLICY = "MutatingAdmissionPolicy/vcsched-interruptions"
WEBHOOK = "MutatingWebhookConfiguration/vcsched-interruptions"
older = partial(chart, BEFORE_POLICIES)


def test_it_comes_with_the_other_policies_where_the_api_server_has_its_kind():
    assert older(POLICIES)[POLICY]["spec"] == kustomization("admission/interruptions")[POLICY]["spec"]
    assert POLICY not in older()
    assert POLICY not in older(POLICIES, custom={"admission_enable": False})


def test_it_follows_the_names_of_the_release_and_the_scheduler():
    objects = older(POLICIES, release="batch", custom={"scheduler_name": ["one", "two"]})
    (condition,) = objects["MutatingAdmissionPolicy/batch-interruptions"]["spec"]["matchConditions"]

    assert "['one', 'two']" in condition["expression"]
    assert objects["MutatingAdmissionPolicyBinding/batch-interruptions"]["spec"] == {
        "policyName": "batch-interruptions"
    }


@pytest.mark.parametrize("custom", [{}, *({each: True} for each in ("webhook_cert_manager", "webhook_enable"))])
def test_the_webhook_replaces_the_policy_where_the_api_server_lacks_its_kind(custom: dict[str, bool]) -> None:
    assert WEBHOOK in older(custom=custom)
    assert WEBHOOK not in older(POLICIES, custom=custom)
    assert WEBHOOK not in older(custom=custom | {"admission_enable": False})


@pytest.mark.parametrize("version", ["1.36.0", "1.38.1-gke.100"])
def test_a_rendering_for_a_current_version_has_the_policy_and_is_the_same_each_time(version: str) -> None:
    flag = f"--kube-version={version}"

    assert (POLICY in chart(flag), WEBHOOK in chart(flag)) == (True, False)
    assert chart(flag) == chart(flag, custom={})  # other input, so that Helm runs again


def test_with_cert_manager_a_rendering_for_an_older_version_is_the_same_each_time() -> None:
    assert older(custom={"webhook_cert_manager": True}) == older(custom={"webhook_cert_manager": True}, basic={})


def test_without_controllers_there_is_no_webhook() -> None:
    assert WEBHOOK not in older(
        custom={"controller_enable": False, "admission_enable": True, "webhook_cert_manager": True}
    )


def test_the_webhook_gets_the_same_requests_as_the_policy_and_lets_none_pass_unseen() -> None:
    custom = {"scheduler_name": ["one", "two"], "webhook_cert_manager": True}
    policy = older(POLICIES, release="batch", custom=custom)["MutatingAdmissionPolicy/batch-interruptions"]["spec"]

    (webhook,) = older(release="batch", custom=custom)["MutatingWebhookConfiguration/batch-interruptions"]["webhooks"]

    assert webhook["matchConditions"] == policy["matchConditions"]
    assert webhook["rules"] == policy["matchConstraints"]["resourceRules"]
    assert (webhook["failurePolicy"], webhook["clientConfig"]["service"]["name"]) == ("Fail", "batch-webhook")


def test_the_webhook_alone_is_served_and_reachable_and_checks_nothing_else() -> None:
    objects = older(custom={"webhook_cert_manager": True})

    assert objects.keys() - older(POLICIES).keys() == {
        WEBHOOK,
        "MutatingWebhookConfiguration/vcsched-teams",
        *(f"{kind}/vcsched-webhook" for kind in ("Issuer", "Certificate", "Service")),
    }
    assert {"--webhook-address=:8443", "--webhook-checks=false"} <= set(container(objects[THE_CONTROLLERS])["args"])
    assert {"ports": [{"port": 8443}]} in objects["NetworkPolicy/vcsched-controllers"]["spec"]["ingress"]
