"""One control plane and one controllers process for this folder.

The control plane is not the scheduler tests' one, because the admission policies would refuse their bad objects. It has
no scheduler, kubelet or garbage collector, so each test has a namespace of its own and deletes nothing.
"""

import itertools
import shutil

import pytest

from tests.support.controller_objects import job, queue
from tests.support.controlplane.kubectl import DEPLOY, kubectl
from tests.support.controlplane.launch import ControlPlane, ports_of, reserve_ports
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import ACCOUNT, Controllers, install, wait
from tests.system.e2e.controllers.user import QUOTA, User

_numbers = itertools.count()

RESOURCE_GROUPS = """
resourceGroups:
- resourceGroup: gpu
  schedulerName: volcano
  labels: {pool: gpu}
  tolerations: [{key: gpu, operator: Exists}]
"""


@pytest.fixture(scope="package")
def plane(tmp_path_factory):
    as_openshift = ("--enable-admission-plugins=OwnerReferencesPermissionEnforcement",)
    with ControlPlane(tmp_path_factory.mktemp("controllers"), flags=as_openshift) as started:
        yield started


@pytest.fixture(scope="package")
def account(plane):
    kubeconfig = install(plane)
    kubectl(plane.admin, "apply", "-k", str(DEPLOY / "admission"))
    return kubeconfig


@pytest.fixture(scope="package")
def admin(plane, account):
    api = Api(plane.admin)
    first = User(api, "first")
    for name in ("root", "default"):  # as the scheduler does
        first.create(queue(name))
    wait(lambda: first.refusal(job(queue="root")))  # the policies are in force, also those that read queues
    yield api
    api.close()


@pytest.fixture(scope="package")
def webhook_port():
    [reserved] = reserve_ports(1)
    yield ports_of([reserved])[0]
    reserved.close()


@pytest.fixture(scope="package")
def controllers(plane, account, admin, webhook_port):
    """The process. It serves the webhook with the API server's own certificate, which is valid for 127.0.0.1."""
    conf = plane.folder / "admission.conf"
    conf.write_text(RESOURCE_GROUPS)
    process = Controllers(
        account,
        plane.folder / "controllers.log",
        "--max-requeue-num=5",
        "--max-queue-depth=3",
        f"--webhook-address=127.0.0.1:{webhook_port}",
        f"--tls-cert-file={shutil.copy(plane.ca, plane.folder / 'webhook.crt')}",
        f"--tls-private-key-file={plane.ca.with_suffix('.key')}",
        f"--admission-conf={conf}",
    )
    try:
        process.start()
        yield process
    finally:
        process.close()
    assert "Traceback" not in (plane.folder / "controllers.log").read_text()
    refused = [one for one in plane.asked() if one.code == 403 and ACCOUNT in one.user]
    over_quota = {
        ("create", "pods", one["metadata"]["namespace"]) for one in plane.request("GET", QUOTA.path())["items"]
    }
    assert {(one.verb, one.resource, one.namespace) for one in refused} <= over_quota


@pytest.fixture
def user(admin, controllers):
    yield User(admin, f"n{next(_numbers)}")
    print(controllers.log[-4000:])
