"""Runs the code blocks of the README, and of the pages in `FOLDERS`.

| language | what is done |
|---|---|
| `sh` | each command must succeed; one that ends with `&` is a server, which is waited for |
| `text` | the preceding command must print these lines, whatever the spacing and the further columns |
| `python` | it is executed |
| `yaml` | it is checked as what it is: objects, chart values or a scheduler configuration |

A block whose first line is a comment with a file name is also written to that file, for the commands after it.
"""

import os
import re
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path
from typing import NamedTuple

from tests.docs.generated import ROOT
from tests.support.programs import program

BIN = Path(sys.executable).parent
FOLDERS = ("tasks", "scheduling", "operate", "extend")
PAGES = [ROOT / "README.md", *(page for folder in FOLDERS for page in sorted(ROOT.glob(f"docs/{folder}/*.md")))]
TUTORIAL = ROOT / "docs/tasks/tutorial.md"
PATIENCE_S = 90


class Block(NamedTuple):
    language: str
    text: str
    output: str  # of the `text` block after it

    @property
    def commands(self):
        return self.text.replace("\\\n", " ").splitlines() if self.language == "sh" else []

    @property
    def needs(self):
        """What it takes to run the block: `tools` of the host, `kubelets`, a `control plane`, the `simulator`, or the
        tutorial's `sandbox`. Another page may quote a block of the tutorial."""
        if self in blocks_of(TUTORIAL):
            return "sandbox"
        if any(re.match("(pip|make|docker) ", command) for command in self.commands):
            return "tools"
        if any(re.search(" rollout status | exec .*deployment/", command) for command in self.commands):
            return "kubelets"
        is_real = any(
            re.search(r"^helm | -k deploy|-n volcano-system|--from volcano| team add ", each) for each in self.commands
        )
        return "control plane" if is_real else "simulator"


def blocks_of(page, heading=None):
    """The blocks of a page, or of its section with this heading."""
    source = page.read_text()
    if heading:
        source = source.split(f"\n## {heading}\n")[1].partition("\n## ")[0]
    found = re.findall(r"(?ms)^```(\w*)\n(.*?)^```$", source)
    return [
        Block(language, text, after[1] if after[0] == "text" else "")
        for (language, text), after in zip(found, [*found[1:], ("", "")], strict=False)
        if language != "text"
    ]


def _pattern(line):
    """Match a line of output, in which `…` stands for the generated part of a name."""
    return re.escape(" ".join(line.split())).replace("…", r"\S+")


class Shell:
    """A user's shell in a folder that looks like a clone. No default leads to a cluster or scheduler of the machine."""

    def __init__(self, folder, kubeconfig, daemon=None, tools=("kubectl",)):
        self.folder = folder
        self.servers = []
        for name in ("deploy", "examples"):
            shutil.copytree(ROOT / name, folder / name, symlinks=True)
        (folder / "bin").mkdir()
        for name in tools:
            (folder / "bin" / name).symlink_to(program(name))
        self._port = socket.socket()
        self._port.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._port.bind(("127.0.0.1", 0))
        self._address = f"127.0.0.1:{self._port.getsockname()[1]}"
        self.environment = {
            "PATH": os.pathsep.join([str(folder / "bin"), str(BIN), "/usr/bin", "/bin"]),
            "HOME": str(folder),
            "COLUMNS": "200",
            "KUBECONFIG": str(kubeconfig),
            "VCSCHED_DAEMON": daemon or f"http://{self._address}",
            "DEBUG_SOCKET_DIR": str(folder),
        }

    def play(self, page, needs, after=lambda command: None):
        """Run the blocks of a page that have this need. `after` may play the part of an operator."""
        for block in blocks_of(page):
            if named := re.match(r"# (\S+\.\w+)\n", block.text):
                (self.folder / named[1]).parent.mkdir(exist_ok=True)
                (self.folder / named[1]).write_text(block.text)
            for command in block.commands if block.needs == needs else ():
                self.run(command, block.output if command == block.commands[-1] else "")
                after(command)

    def run(self, command, output=""):
        if exported := re.fullmatch(r"export (\w+)=(\S+)", command):
            self.environment[exported[1]] = exported[2]
        elif command.endswith("&"):
            self._serve(command.removesuffix("&"))
        else:
            is_question = re.search(r"vcsched (explain|jobs|nodes|plan|queues|when)\b", command)
            give_up = time.monotonic() + (PATIENCE_S if is_question else 0)  # the scheduler may not have seen it yet
            while problem := self._try(command, output):
                assert time.monotonic() < give_up, f"$ {command}\n{problem}"
                time.sleep(0.3)

    def execute(self, command):
        return subprocess.run(
            ["bash", "-o", "pipefail", "-c", command],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
        )

    def _try(self, command, output):
        done = self.execute(command)
        printed = " ".join(done.stdout.split())
        missing = [line for line in output.splitlines() if not re.search(_pattern(line), printed)]
        return f"{done.stdout}{done.stderr}status {done.returncode}, missing {missing}" * bool(
            done.returncode or missing
        )

    def _serve(self, command):
        is_scheduler = command.startswith("vcsched run")
        command += f" --healthz-address={self._address}" if is_scheduler else ""
        log = self.folder / f"server-{len(self.servers)}.log"
        with log.open("w") as out:
            server = subprocess.Popen(command.split(), cwd=self.folder, env=self.environment, stdout=out, stderr=out)
        self.servers.append(server)
        give_up = time.monotonic() + PATIENCE_S
        while not re.search("all initial lists|controllers started|simulator ready", log.read_text()):
            assert server.poll() is None, log.read_text()
            assert time.monotonic() < give_up, log.read_text()
            time.sleep(0.05)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for server in reversed(self.servers):
            server.terminate()
            server.wait()
        self._port.close()
