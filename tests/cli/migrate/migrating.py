"""Runs `vcsched migrate` on the samples of this folder."""

import json
from pathlib import Path

from click.testing import CliRunner

from vcsched.cli.migrate import migrate

HERE = Path(__file__).parent


def invoke(*arguments, given=None):
    return CliRunner().invoke(migrate, [str(each) for each in arguments], input=given, catch_exceptions=False)


def migrated(*arguments, given=None):
    done = invoke(*arguments, "-o", "json", given=given)
    assert done.exit_code == 0, done.output
    answer = json.loads(done.output)
    answer["specs"] = {queue["metadata"]["name"]: queue["spec"] for queue in answer["queues"]}
    answer["said"] = "\n".join(f"{each['about']}: {each['text']}" for each in answer["differences"])
    return answer
