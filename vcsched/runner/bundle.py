"""Builds the folder that an init container copies into a job's pods: `python -m vcsched.runner.bundle FOLDER`.

It holds the runner with an interpreter, its loader and its libraries, so it needs nothing of the user's image. The
interpreter is patched to find them at the folder's place in the pod. This needs `ldd` and `patchelf`.
"""

import py_compile
import re
import shutil
import subprocess
import sys
from pathlib import Path

from vcsched.runner.plan import FOLDER
from vcsched.runner.programs import PROGRAMS

IN_IMAGE, IN_POD = "/opt/vcsched-runner", f"{FOLDER}/.runner"
_STDLIB = f"lib/python{sys.version_info.major}.{sys.version_info.minor}"
_LIST_MODULES = """
import sys
sys.path.insert(0, sys.argv[1])
sys.modules.update(dict.fromkeys(["ssl", "_hashlib", "bz2", "lzma", "compression.zstd"]))  # large, and optional
for name in sys.argv[2:]:
    __import__(name)
for name, module in sorted(sys.modules.items()):
    if path := getattr(module, "__file__", None):
        print(name, path)
"""
_LOADED_LATER = (
    "concurrent.futures.thread", "encodings.ascii", "encodings.idna", "encodings.latin_1", "gzip", "_sha2", "_strptime",
)  # fmt: skip


def write_programs(folder: Path, place: str, interpreter: str, packages: str = "") -> None:
    """Write the runner's programs into a folder that will be at `place`. `packages` is the folder above `vcsched`."""
    for name, module in PROGRAMS.items():
        (path := folder / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text(
            f"#!{interpreter} -IBS\n"
            + f"import sys\nsys.path.insert(0, {packages!r})\n" * bool(packages)
            + f"from vcsched.runner.programs import start\nstart({module!r}, {place!r})\n"
        )
        path.chmod(0o755)


def build(folder: Path, place: str = IN_POD) -> None:
    """Build the bundle in a new folder, for use at `place`."""
    (folder / "bin").mkdir(parents=True)
    (extensions := folder / _STDLIB / "lib-dynload").mkdir(parents=True)
    programs = {Path(sys.executable).resolve(): folder / "bin/python"}
    for name, source in _modules().items():
        if source.suffix == ".so":
            programs[source] = extensions / source.name
        else:
            compiled = name.replace(".", "/") + "/__init__" * (source.name == "__init__.py") + ".pyc"
            py_compile.compile(str(source), str(folder / _STDLIB / compiled), name, doraise=True)
    needed = subprocess.check_output(["ldd", *programs], text=True)
    loader = re.findall(r"^\s+(/\S+) \(", needed, re.MULTILINE)[0]
    libraries = {Path(path): folder / "lib" / name for name, path in re.findall(r"(\S+) => (/\S+)", needed)}
    for source, target in (programs | libraries | {Path(loader): folder / "lib/ld.so"}).items():
        shutil.copyfile(source, target)
        target.chmod(0o755)
    for each in (*programs.values(), *(path for path in libraries.values() if not path.name.startswith("libc."))):
        # Unlike RUNPATH, RPATH comes before the LD_LIBRARY_PATH of the user's image.
        subprocess.run(["patchelf", "--force-rpath", "--set-rpath", f"{place}/lib", each], check=True)
    subprocess.run(["patchelf", "--set-interpreter", f"{place}/lib/ld.so", folder / "bin/python"], check=True)
    write_programs(folder, place, f"{place}/bin/python")


def _modules() -> dict[str, Path]:
    """Return the files of all modules that the runner's programs import."""
    names = [*(f"vcsched.runner.programs.{each}" for each in PROGRAMS.values()), *_LOADED_LATER]
    words = [sys.executable, "-IS", "-c", _LIST_MODULES, str(Path(__file__).parents[2]), *names]
    lines = subprocess.check_output(words, text=True).splitlines()
    return {name: Path(path) for name, _, path in (line.partition(" ") for line in lines) if name != "os.path"}


if __name__ == "__main__":
    build(Path(sys.argv[1]))
