"""What the chart's user of one namespace can do with Commands."""

from contextlib import closing

import pytest
import yaml
from click.testing import CliRunner

from tests.support.controller_objects import job, obj
from tests.support.controlplane.kubectl import kubectl
from tests.support.deploy.rendering import chart
from tests.support.e2e.api import Api
from tests.support.e2e.controllers import wait
from vcsched.cli.main import main
from vcsched.controllers import kinds
from vcsched.kube.workloads.status import vcjob

pytestmark = pytest.mark.controlplane


def command(action, resource, name):
    target = {"apiVersion": resource.api_version, "kind": resource.kind, "name": name}
    return obj(kinds.COMMAND, "c") | {"action": action, "target": target}


def grant(user, plane, folder):
    """Return the kubeconfig of ann, who has the chart's grant in the user's namespace."""
    home = user.namespace
    subjects = [{"kind": "ServiceAccount", "name": "ann", "namespace": home}]
    objects = chart(user_access={"grants": [{"namespace": home, "subjects": subjects}]})
    granted = [objects[f"{kind}/vcsched-user"] for kind in ("ClusterRole", "RoleBinding")]
    granted += [each for name, each in objects.items() if name.endswith("/vcsched-abort")]
    (folder / "grant.yaml").write_text(yaml.safe_dump_all(granted))
    kubectl(plane.admin, "create", "serviceaccount", "ann", "-n", home)
    kubectl(plane.admin, "apply", "-f", str(folder / "grant.yaml"))
    return plane.service_account_kubeconfig(home, "ann")


def test_a_command_acts_only_on_what_its_author_may_change(user, plane, tmp_path):
    home, kubeconfig = user.namespace, grant(user, plane, tmp_path)
    user.start(job())

    def allow(name, *rule):
        """Give a role for the whole cluster to ann."""
        kubectl(plane.admin, "create", "clusterrole", name, *rule)
        kubectl(
            plane.admin, "create", "clusterrolebinding", name, f"--clusterrole={name}", f"--serviceaccount={home}:ann"
        )

    def refusal(made, namespace=home, method="POST", name=""):
        request = ann.request(method, kinds.COMMAND.path(namespace, name)[1:], made, query={"dryRun": "All"})
        return user.failure(lambda: ann.call(request))

    with closing(Api(kubeconfig)) as ann:
        wait(lambda: "right to patch or update that queue" in refusal(command("CloseQueue", kinds.QUEUE, "default")))
        assert CliRunner().invoke(main, [f"--kubeconfig={kubeconfig}", "suspend", "vcjob/j", "-n", home]).exit_code == 0
        user.until("Aborted")

        allow("commands", "--verb=create,patch", "--resource=commands.bus.volcano.sh")
        wait(lambda: "right to patch or update that vcjob" in refusal(command("AbortJob", kinds.JOB, "j"), "default"))
        user.create(command("CloseQueue", kinds.POD, "default"))  # no controller takes this one
        assert "that queue" in refusal(command("CloseQueue", kinds.QUEUE, "default"), method="PATCH", name="c")

        allow("one-queue", "--verb=update", "--resource=queues.scheduling.volcano.sh", "--resource-name=mine")
        wait(lambda: refusal(command("CloseQueue", kinds.QUEUE, "mine"), "default"), "")
        assert "that queue" in refusal(command("OpenQueue", kinds.QUEUE, "default"), "default")


def test_a_grant_lets_a_user_abort_a_vcjob_through_its_status_and_change_nothing_else(user, plane, tmp_path):
    def write(api, method="PUT", query=None, **changes):
        old = user.get(kinds.JOB, "j")
        new = old | {"status": old["status"] | changes}
        request = api.request(method, kinds.JOB.path(user.namespace, "j")[1:] + "/status", new, query=query or {})
        return user.failure(lambda: api.call(request))

    user.start(job())
    aborted, dry = user.until("Running")["state"] | {"phase": "Aborted"}, {"dryRun": "All"}
    completed = aborted | {"phase": "Completed"}

    with closing(Api(grant(user, plane, tmp_path))) as ann, closing(Api(plane.admin)) as admin:
        wait(lambda: "vcsched-abort" in write(ann, query=dry, state=completed))
        assert "vcsched-abort" in write(ann, state=aborted, retryCount=7)
        assert "vcsched-abort" in write(ann, state=aborted, running=0)
        assert "vcsched-abort" in write(ann, state=aborted | {"lastTransitionTime": "2020-01-01T00:00:00Z"})
        assert "cannot patch" in write(ann, "PATCH", state=aborted)
        assert write(admin, query=dry, state=completed) == ""

        wait(lambda: [write(ann, state=aborted)], [""])
        wait(lambda: vcjob(user.get(kinds.JOB, "j")).has_ended and not user.all(kinds.POD))
        assert vcjob(user.get(kinds.JOB, "j")).state == "Cancelled"

        wait(lambda: [write(admin, state=completed)], [""])
        wait(lambda: "vcsched-abort" in write(ann, state=aborted))
