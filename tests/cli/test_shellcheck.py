"""ShellCheck accepts the launcher's files, and the programs that `submit` builds of them."""

import subprocess
from pathlib import Path

import pytest

from tests.cli.container import Submitted, _at_home, write  # noqa: F401
from tests.support.programs import program
from vcsched.cli.submit import launcher

pytestmark = pytest.mark.slow


def findings(*arguments, given=None):
    done = subprocess.run([program("shellcheck"), *arguments], input=given, capture_output=True, text=True, check=False)
    return done.returncode, done.stdout + done.stderr


def test_every_file_of_the_launcher_passes():
    assert findings(*Path(launcher.__file__).with_name("sh").glob("*.sh")) == (0, "")


def test_the_stand_ins_assign_each_variable_that_they_read():
    write("t.sh", "#!/bin/sh\n#SBATCH -N2\ncat $(command -v srun)")

    program_text, code = Submitted("t.sh").run()

    assert (code, findings("--shell=sh", "--include=SC2154,SC1073,SC1009", "-", given=program_text)) == (0, (0, ""))


def test_a_program_with_every_part_assigns_each_variable_that_it_reads():
    write("t.sh", "#!/bin/sh\n#SBATCH --array=1-9:2,20\n")
    write("data.txt", "")
    options = "--volume data:/data --log-dir /data/logs"
    programs = [Submitted(f"{options} {more} t.sh").container["command"][2] for more in ("", "--file data.txt")]
    programs.append(Submitted(f"{options} --time 1h --signal USR1 t.sh").container["command"][2])
    whole = "\n".join(programs).replace("$$", "$")
    assert findings("--shell=sh", "--include=SC2154,SC1073,SC1009", "-", given=whole) == (0, "")
