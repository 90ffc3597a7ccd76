"""The kustomizations' manifests for teams. They are rendered from the chart, so that the two cannot differ."""

import yaml

from tests.support.deploy.rendering import BEFORE_POLICIES, chart

_HEAD = "# Generated from the chart by `make docs`. See docs/reference/teams.md.\n"
_OF_TEAMS = ("vcsched-route-", "vcsched-team-", "vcsched-user-services", "vcsched-abort", "vcsched-authors")


def _text(objects):
    kept = ("app.kubernetes.io/name", "app.kubernetes.io/component")
    for each in objects:
        each["metadata"]["labels"] = {name: each["metadata"]["labels"][name] for name in kept}
    return _HEAD + yaml.safe_dump_all(objects, sort_keys=False, default_flow_style=None, width=120)


def _of_teams(kind):
    return [
        each for name, each in chart().items() if name.startswith(kind) and name.split("/")[1].startswith(_OF_TEAMS)
    ]


def validating():
    return _text([chart()["ClusterRole/vcsched-user"], *_of_teams("ValidatingAdmissionPolicy")])


def mutating():
    return _text(_of_teams("MutatingAdmissionPolicy"))


def webhooks():
    objects = chart(BEFORE_POLICIES, custom={"webhook_cert_manager": True})
    return _text([objects["MutatingWebhookConfiguration/vcsched-teams"]])


FILES = {
    "deploy/admission/teams/policies.yaml": validating,
    "deploy/admission/teams/mutations/policies.yaml": mutating,
    "deploy/admission/webhook/teams.yaml": webhooks,
}
