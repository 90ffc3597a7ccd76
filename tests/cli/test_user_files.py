"""Every command refuses a file that is endless, nested too deeply, or in an encoding that it would have to guess."""

import bz2
import gzip
import lzma
import os
import threading
from contextlib import suppress
from pathlib import Path
from textwrap import indent

import pytest
import yaml
from click.testing import CliRunner

from tests.support.stub_server import serving
from vcsched import reading
from vcsched.cli.main import main
from vcsched.cli.replay.sources import read, recording
from vcsched.kube.http import kubeconfig

FILES = Path(__file__).parent / "files"
LIMIT = 1 << 16
LINES = {  # a command line, and the name of the file that it reads
    "plan -n a -f {} --daemon {url}": "a.yaml",
    "plan --conf {} --daemon {url}": "a.conf",
    "check-conf {}": "a.conf",
    "migrate -f {}": "a.yaml",
    "simulate --load {}": "a.yaml",
    "replay {}": "a.yaml",
    "replay {} --nodes nodes.csv": "a.csv",
    "replay jobs.csv --nodes {}": "a.csv",
    "replay jobs.csv --queues {}": "a.yaml",
    "replay jobs.csv --conf {}": "a.conf",
    "replay {} --seed 1": "a.swf",
    "replay {} --seed 2": "snapshot-1.json",
    "replay {} --seed 3": "a.rec",
}


@pytest.fixture
def refusal(tmp_path, monkeypatch):
    """Return a function that gives a file to a command, and returns its error. No scheduler may be asked."""
    monkeypatch.chdir(tmp_path)
    Path("jobs.csv").symlink_to(FILES / "jobs-good.csv")
    Path("nodes.csv").symlink_to(FILES / "nodes.csv")
    asked = []

    def run(line, name):
        done = CliRunner().invoke(main, line.format(name, url=url).split(), catch_exceptions=False)
        assert (done.exit_code != 0, name in done.output, asked) == (True, True, []), done.output
        return done.output

    with serving(lambda path, *_: asked.append(path)) as url:
        yield run


@pytest.fixture
def small_limits(monkeypatch):
    for module, name in (reading, "MOST_BYTES"), (reading, "MOST_DATA_BYTES"), (kubeconfig, "MAX_BYTES"):
        monkeypatch.setattr(module, name, LIMIT)
    monkeypatch.setattr(recording, "LONGEST_EVENT", LIMIT)


def endless_pipe(name, piece):
    def write():
        with suppress(BrokenPipeError), open(name, "wb") as pipe:
            while True:
                pipe.write(piece)

    os.mkfifo(name)
    threading.Thread(target=write, daemon=True).start()


@pytest.mark.slow
@pytest.mark.usefixtures("small_limits")
@pytest.mark.parametrize("line", LINES)
class TestEndless:
    def test_a_pipe(self, refusal, line):
        endless_pipe(LINES[line], b"# more\n")
        assert "larger than" in refusal(line, LINES[line])

    def test_a_gzip_stream_that_unpacks_to_nothing(self, refusal, line):
        endless_pipe(name := f"{LINES[line]}.gz", gzip.compress(b""))
        assert "larger than" in refusal(line, name)

    def test_a_small_file_that_unpacks_to_too_much(self, refusal, line):
        Path(name := f"{LINES[line]}.gz").write_bytes(gzip.compress(b"#" * (LIMIT + 1)))
        assert "unpacked" in refusal(line, name)


@pytest.mark.usefixtures("small_limits")
@pytest.mark.parametrize("line", ["submit --image a --script {}", "jobs --kubeconfig {}"])
def test_an_endless_script_or_kubeconfig_is_refused(refusal, line):
    assert "iB" in refusal(line, "/dev/zero")


def test_a_recording_of_too_many_events_is_refused(refusal, monkeypatch):
    monkeypatch.setattr(recording, "MOST_UNPACKED_BYTES", 1000)
    Path("a.rec.gz").write_bytes(gzip.compress(b'{"at": 1, "kind": "Pod", "gone": "u"}\n' * 100))
    assert "unpacked" in refusal("replay {}", "a.rec.gz")


@pytest.mark.slow
@pytest.mark.parametrize(("form", "depth"), [("a: %s", 100_000), ('{"a": %s}', 100_000), ('{"a": %s}', 101)])
@pytest.mark.parametrize("line", [line for line, name in LINES.items() if name == "a.yaml"])
def test_nested_brackets_are_refused_for_their_depth(refusal, line, form, depth):
    Path("a.yaml").write_text(form % ("[" * depth + "]" * depth))
    assert "nest" in refusal(line, "a.yaml")


NESTED = "actions: allocate\ncustom:\n" + f"- {'[' * 300}{']' * 300}\n" * 330


@pytest.mark.parametrize("line", [line for line, name in LINES.items() if name == "a.conf"])
@pytest.mark.parametrize(
    ("text", "said"),
    [
        (NESTED, "a.conf:3:201: nested more than 200 deep"),
        ("kind: ConfigMap\ndata:\n  scheduler.conf: |\n" + indent(NESTED, "    "), "a.conf:6:205: nested"),
        ("a: " + "[" * 100_000, "nested more than 200 deep"),
    ],
    ids=["plain", "ConfigMap", "unclosed"],
)
def test_a_nested_configuration_is_refused_before_the_slow_parser_reads_it(refusal, monkeypatch, line, text, said):
    monkeypatch.delattr(yaml.scanner.Scanner, "fetch_flow_sequence_start")
    Path("a.conf").write_text(text)

    assert said in refusal(line, "a.conf")


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32"])
@pytest.mark.parametrize(
    ("suffix", "pack"), [("", bytes), (".gz", gzip.compress), (".BZ2", bz2.compress), (".xz", lzma.compress)]
)
def test_unicode_is_read_exactly_up_to_the_limit(tmp_path, encoding, suffix, pack):
    text = "name: Zoë 李\n" * 50
    (path := tmp_path / f"a{suffix}").write_bytes(pack(data := text.encode(encoding)))

    assert reading.read_text(path, len(data)) == text
    with pytest.raises(reading.TooLargeError):
        reading.read_text(path, len(data) - 1)


@pytest.mark.parametrize("line", [line for line, name in LINES.items() if name in ("a.yaml", "a.conf")])
def test_a_manifest_in_a_code_page_is_refused_at_its_line(refusal, line):
    Path(name := LINES[line]).write_text("a: b\nc: Zoë\n", encoding="cp1252")
    assert f"{name}:2:" in refusal(line, name)


@pytest.mark.parametrize("line", [line for line, name in LINES.items() if name == "a.yaml"])
def test_a_tab_in_the_indentation_is_named_with_its_line(refusal, line):
    Path("a.yaml").write_text("a: 李\nb:\n\tc: d\n", encoding="utf-8")

    (said,) = refusal(line, "a.yaml").splitlines()

    assert ("line 3" in said, r"'\t'" in said) == (True, True)


@pytest.mark.slow
def test_a_dump_may_end_with_blank_lines(tmp_path):
    (dump,) = (FILES.parents[1] / "stored" / "835ce069").glob("snapshot-*.json")
    (saved := tmp_path / dump.name).write_bytes(dump.read_bytes() + b" \r\n\n")

    assert len(read(saved, None).arrivals) == len(read(dump, None).arrivals) > 0


def test_names_in_a_spreadsheet_s_code_page_stay_apart_and_become_no_other_letters(tmp_path):
    rows = "".join(f"0,60,1,{queue}\n" for queue in ("łódź", "łódż", "łódź"))
    (path := tmp_path / "jobs.csv").write_text(f"submit,runs,gpu,queue\n{rows}", encoding="cp1250")

    queues = [each.group.spec.queue for each in read(path, FILES / "nodes.csv").arrivals]

    assert queues == [r"\xb3\xf3d\x9f", r"\xb3\xf3d\xbf", r"\xb3\xf3d\x9f"]
