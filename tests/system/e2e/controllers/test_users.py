"""The chart's policy for `vcsched.io/user`: people write only their own name, and controllers copy any."""

import json
from contextlib import closing

import pytest
import yaml

from tests.support.controller_objects import job, obj, pod_spec
from tests.support.controlplane.kubectl import kubectl, wait_for_crds
from tests.support.deploy.rendering import chart
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import wait
from tests.system.e2e.controllers.user import User
from vcsched.controllers import kinds
from vcsched.kube.keys import HUB_USER, USER
from vcsched.kube.objects.kinds import Resource

pytestmark = pytest.mark.controlplane

HOME, RBAC = "people", "/apis/rbac.authorization.k8s.io/v1"
ANN = f"system:serviceaccount:{HOME}:ann"
JOB = Resource("batch", "v1", "jobs", True, "Job")
CRON_JOB = Resource("batch", "v1", "cronjobs", True, "CronJob")
ANY = Resource("kubeflow.org", "v1", "samples", True, "Sample")  # takes the specs of all operators


def workloads(name, place="annotations"):
    meta = {place: {USER: name}}
    template = {"metadata": meta, "spec": pod_spec(restartPolicy="Never")}
    role = {"template": template}
    specs = [
        {"pytorchReplicaSpecs": {"Master": {}, "Worker": role}},
        {"replicatedJobs": [{}, {"template": {"spec": role}}]},
        {"rayClusterSpec": {"workerGroupSpecs": [role]}},
        {"headGroupSpec": role},
        {"leaderWorkerTemplate": {"size": 2, "workerTemplate": template}},
        {"executor": meta},
        {"template": {"driver": meta}},
        {"workflowSpec": {"templates": [{"metadata": meta}]}},
        {"podTemplateOverrides": [{"metadata": meta}]},
        {"flows": [{"patch": {"jobSpec": {"tasks": [role]}}}]},
    ]
    return [
        (kinds.POD, obj(kinds.POD, "p", pod_spec(), **meta)),
        (kinds.JOB, job({"name": "w", "replicas": 1, **role})),
        (JOB, obj(JOB, "j", role)),
        (CRON_JOB, obj(CRON_JOB, "c", {"schedule": "* * * * *", "jobTemplate": {"spec": role}})),
        (kinds.POD_GROUP, obj(kinds.POD_GROUP, "g", {"minMember": 1}, **meta)),
        *[(ANY, obj(ANY, "s", spec)) for spec in specs],
    ]


class People(User):
    def __init__(self, api, plane):
        super().__init__(api, HOME)
        self.plane = plane

    def account(self, name, *resources):
        """Return the kubeconfig of a new account with all rights to the workloads, and these resources, of `HOME`."""
        self.plane.request("POST", f"/api/v1/namespaces/{HOME}/serviceaccounts", named := {"metadata": {"name": name}})
        resources += "pods", "jobs", "cronjobs", "podgroups", "samples"
        rules = [{"apiGroups": ["*"], "resources": resources, "verbs": ["*"]}]
        self.plane.request("POST", f"{RBAC}/namespaces/{HOME}/roles", named | {"rules": rules})
        binding = {"roleRef": {"kind": "Role", "name": name}, "subjects": [{"kind": "ServiceAccount", "name": name}]}
        self.plane.request("POST", f"{RBAC}/namespaces/{HOME}/rolebindings", named | binding)
        return self.plane.service_account_kubeconfig(HOME, name)

    def tries(self, api, resource, body, name=""):
        method, path = "PATCH" if name else "POST", resource.path(HOME, name)[1:]
        return self.failure(lambda: api.call(api.request(method, path, body, query={"dryRun": "All"})))


@pytest.fixture(scope="module")
def people(plane, admin, controllers):
    objects = chart()
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {"group": ANY.group, "scope": "Namespaced", "names": {"kind": "Sample", "plural": "samples"}}
    spec["versions"] = [{"name": "v1", "served": True, "storage": True, "schema": schema}]
    crd = {"metadata": {"name": "samples.kubeflow.org"}, "spec": spec}
    plane.request("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd)
    path = plane.folder / "users.yaml"
    path.write_text(yaml.safe_dump_all(made for name, made in objects.items() if name.endswith("/vcsched-users")))
    kubectl(plane.admin, "apply", "-f", str(path))
    wait_for_crds(plane.admin)
    yield People(admin, plane)
    kubectl(plane.admin, "delete", "-f", str(path))


@pytest.fixture(scope="module")
def ann(people):
    with closing(Api(people.account("ann"))) as api:
        wait(lambda: USER in people.tries(api, *workloads("bob")[0]))
        yield api


def test_people_write_only_their_own_name(people, ann):
    for each in [*workloads(ANN), *workloads("")]:
        assert people.tries(ann, *each) == ""
    for each in [*workloads("bob"), *workloads("bob", "labels")]:
        assert f"{USER} is bob, but you are {ANN}" in people.tries(ann, *each), each


@pytest.mark.parametrize("name", [f"{ANN}\n", f"\n{ANN}", f"{ANN}\n{ANN}", "\n", f"{ANN} ", f"{ANN}\r"], ids=repr)
def test_line_ends_and_spaces_give_a_person_no_second_name(people, ann, name):
    in_labels = [each for each in workloads(name, "labels") if each[0] is ANY]  # Kubernetes refuses the others
    for each in [*workloads(name), *in_labels]:
        assert f"{USER} is " in people.tries(ann, *each), each


def test_large_workloads_and_those_of_other_forms_are_accepted(people, ann):
    template = {"metadata": {"annotations": {USER: ANN}}}
    specs = [
        {"tasks": [{"template": template}] * 1000},
        {"replicatedJobs": [{"template": {"spec": {"template": template}}}] * 200},
        {"template": "name", "driver": "name", "templates": ["name"], "tasks": 3, "labels": ["a"]},
        {"template": {"metadata": None, "spec": None}, "executor": None},
        None,
    ]

    assert [people.tries(ann, ANY, obj(ANY, "s", spec)) for spec in specs] == [""] * len(specs)


def test_the_controllers_copy_a_name_and_a_colleague_may_keep_but_not_change_it(people, ann):
    people.start(workloads("bob")[1][1])

    assert people.group()["metadata"]["annotations"][USER] == "bob"
    assert people.field(kinds.POD, "j-w-0", "metadata", "annotations", USER) == "bob"
    assert people.tries(ann, kinds.POD, {"metadata": {"labels": {"seen": "yes"}}}, "j-w-0") == ""
    assert "is eve" in people.tries(ann, kinds.POD, {"metadata": {"annotations": {USER: "eve"}}}, "j-w-0")


def test_jupyterhub_may_repeat_the_name_of_its_user_and_no_other(people, ann):
    def server(name):
        return obj(kinds.POD, "p", pod_spec(), annotations={HUB_USER: "bob", USER: name})

    assert people.tries(ann, kinds.POD, server("bob")) == ""
    assert "is eve" in people.tries(ann, kinds.POD, server("eve"))


def owned_by(resource, uid="1"):
    owner = {
        "apiVersion": resource.api_version,
        "kind": resource.kind,
        "name": "driver",
        "uid": uid,
        "controller": True,
    }
    return obj(kinds.POD, "p", pod_spec(), annotations={USER: "bob"}, ownerReferences=[owner])


@pytest.mark.parametrize(("name", "right"), [("operator", "samples/status"), ("portal", "users")])
def test_an_owner_reference_alone_makes_no_controller(people, ann, name, right):
    with closing(Api(people.account(name, right))) as api:
        wait(lambda: people.tries(api, kinds.POD, owned_by(ANY)), "")
    assert "is bob" in people.tries(ann, kinds.POD, owned_by(ANY))


def test_a_driver_pod_names_the_user_of_its_executors(people, ann, plane):
    path = people.account("spark")
    uid = people.create(obj(kinds.POD, "driver", pod_spec(serviceAccountName="spark")))["metadata"]["uid"]
    request = {"spec": {"boundObjectRef": {"apiVersion": "v1", "kind": "Pod", "name": "driver"}}}
    token = plane.request("POST", f"/api/v1/namespaces/{HOME}/serviceaccounts/spark/token", request)["status"]["token"]
    config = yaml.safe_load(path.read_text())
    config["users"][0]["user"]["token"] = token
    path.write_text(json.dumps(config))

    with closing(Api(path)) as driver:
        wait(lambda: people.tries(driver, kinds.POD, owned_by(kinds.POD, uid)), "")
        assert "is bob" in people.tries(driver, kinds.POD, owned_by(kinds.POD))
