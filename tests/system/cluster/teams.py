"""Submits a job as a member of a team."""

from tests.system.cluster.kubectl import SLEEP
from tests.system.cluster.users import POD


def submit(user, flags, program=SLEEP):
    done = user.run(f"submit {POD} {flags} python -c", program)
    assert done.returncode == 0, done.stderr
