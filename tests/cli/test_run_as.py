"""A job whose user id is set by `submit` has a home, a name, and a way to write to a new volume."""

import os
from contextlib import nullcontext
from types import SimpleNamespace

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from vcsched.cli.submit import dry_run
from vcsched.kube import keys

CACHES = """#!/bin/sh
mkdir "${HOME:?}/.cache" && python3 -c 'import getpass; print(getpass.getuser())'
"""
UNPRIVILEGED = "" if os.getuid() else "setpriv --bounding-set=-dac_override --inh-caps=-all"


@pytest.fixture(params=["--run-as 1234", ""], ids=["option", "restricted namespace"])
def as_user(request, monkeypatch):
    if not request.param:
        namespace = {"metadata": {"labels": {keys.POD_SECURITY_LEVEL: "restricted"}}}
        cluster = SimpleNamespace(find=lambda _: namespace, request=lambda *_: {})  # it does not name the caller
        monkeypatch.setattr(dry_run, "connected", lambda: nullcontext(cluster))
    write("t.sh", CACHES)
    return lambda line: Submitted(f"--runner-image ours {request.param} {line}")


@pytest.mark.slow
@pytest.mark.parametrize("line", ["t.sh", "sh ../home/t.sh"])
@pytest.mark.parametrize("passwd", [None, "a:x:{uid}1:0::{image}:/bin/sh\n", "a:x:{uid}:0::/nonexistent:/bin/sh\n"])
def test_a_user_without_a_home_in_the_image_gets_one_and_a_name(as_user, tmp_path, line, passwd):
    if passwd:
        write("../image/passwd", passwd.format(uid=os.getuid(), image=tmp_path / "image"))

    assert as_user(line).run() == ("vcsched\n", 0)
    assert not (tmp_path / "image/.cache").exists()


def test_a_script_keeps_the_home_and_name_that_the_image_has_for_its_user(as_user, tmp_path):
    write("../image/passwd", f"jovyan:x:{os.getuid()}:100:A B:{tmp_path}/image:/bin/sh\n")

    assert as_user("t.sh").run() == ("jovyan\n", 0)
    assert (tmp_path / "image/.cache").is_dir()


def test_the_users_own_variables_win(as_user, tmp_path):
    write("../image/passwd", f"jovyan:x:{os.getuid()}:100::{tmp_path}/image:/bin/sh\n")

    assert as_user(f"-e HOME={tmp_path} -e USER=me t.sh").run() == ("me\n", 0)
    assert (tmp_path / ".cache").is_dir()


def test_a_key_of_a_secret_is_not_hidden_by_the_name(as_user):
    job = as_user("--secret database t.sh")

    assert ("USER" in [each["name"] for each in job.container["env"]], job.run()) == (False, ("vcsched\n", 0))


def test_the_group_of_a_volume_changes_only_with_the_option_that_the_error_names(as_user, tmp_path):
    write("../logs", "")
    line = f"--volume d:{tmp_path} --log-dir {tmp_path}/logs true"
    job = as_user(line)

    assert (f"--fs-group {os.getgid()}" in job.run()[0], "securityContext" in job.pod) == (True, False)
    assert as_user(f"--fs-group 0 {line}").pod["securityContext"] == {
        "fsGroup": 0,
        "fsGroupChangePolicy": "OnRootMismatch",
    }


@pytest.mark.slow
def test_a_script_can_write_where_it_starts_and_still_finds_the_files_of_the_image(as_user, tmp_path):
    write("t.sh", "#!/bin/sh\ncat 'a b/c' .d >result && cat result")
    write("../image/a b/c", "1")
    write("../image/.d", "2")
    shell = UNPRIVILEGED
    image = tmp_path / "image"

    image.chmod(0o555)
    assert (as_user("t.sh").run(0, shell), (image / "result").exists()) == (("12", 0), False)
    assert "Permission denied" in as_user(f"--workdir {image} t.sh").run(0, shell)[0]
    image.chmod(0o755)
    assert (as_user("t.sh").run(0, shell), (image / "result").exists()) == (("12", 0), True)


def test_the_submit_directory_and_a_shell_are_where_the_script_starts(as_user, tmp_path):
    write("t.sh", "#!/bin/sh\n#SBATCH -N1\necho hi >result; cat $SLURM_SUBMIT_DIR/result")
    write("../image/other", "")
    (tmp_path / "image").chmod(0o555)
    job = as_user("t.sh")

    assert job.run(0, UNPRIVILEGED) == ("hi\n", 0)
    job.container["command"] = ["/vcsched/.runner/enter", "cat", "result"]
    assert job.run(0, UNPRIVILEGED, in_last_pod=True) == ("hi\n", 0)


def test_the_init_container_has_the_user_and_the_amounts_of_the_job_but_no_gpu(as_user):
    job = as_user("--cpu 2 --memory 1Gi --memory-limit 2Gi --gpus 1 t.sh")
    (init,) = job.pod["initContainers"]

    assert init["securityContext"] == job.container["securityContext"]
    assert init["resources"] == {"requests": {"cpu": "2", "memory": "1Gi"}, "limits": {"memory": "2Gi"}}
