"""Builds the copy that deploy/compiled.py has made; modules.txt has what is compiled.

mypyc knows lists and dicts, but neither memoryviews nor objects of other libraries: to read one cell it makes two
objects. Here it is taught `shortcuts.h` and `arrays.h`. Its tables are no public interface, so this goes with the
version of mypy in pyproject.toml.

With TRAINED_ON=<a checkout> it is built twice, which takes three times as long: the first one counts which ways the
sessions of `benchmarks.campus.training` take, and gcc lays out the second for these.
"""

import os
import re
import subprocess
import sys
from pathlib import Path
from shutil import copytree
from tempfile import TemporaryDirectory

import numpy as np
from mypyc.build import mypycify
from mypyc.ir.ops import ERR_MAGIC, ERR_MAGIC_OVERLAPPING, ERR_NEVER
from mypyc.ir.rtypes import (
    bool_rprimitive,
    c_int_rprimitive,
    dict_rprimitive,
    float_rprimitive,
    int_rprimitive,
    is_tagged,
    object_rprimitive,
    str_rprimitive,
)
from mypyc.irbuild.ast_helpers import is_borrow_friendly_expr
from mypyc.irbuild.specialize import specialize_dunder, specialize_function
from mypyc.primitives.registry import ERR_NEG_INT, custom_op, method_call_ops, method_op
from setuptools import setup
from setuptools.command.build_ext import build_ext

OBJECT, INT, FLOAT, STATUS = object_rprimitive, int_rprimitive, float_rprimitive, c_int_rprimitive

GET_FLOAT = custom_op([OBJECT, INT], FLOAT, "get_float", ERR_MAGIC_OVERLAPPING)
ADD_VECTOR = custom_op([OBJECT, INT, OBJECT, FLOAT], STATUS, "add_vector", ERR_NEG_INT)

# Ours come after mypyc's ways for the classes that it knows, and before those for any object.
for name, function in (("__getitem__", "get_some"), ("__setitem__", "PyObject_SetItem")):
    [general] = [op for op in method_call_ops[name] if op.priority == 0]
    method_call_ops[name].remove(general)
    method_op(name, general.arg_types, general.return_type, function, general.error_kind, priority=-2)
method_op("__getitem__", [OBJECT, INT], OBJECT, "get_item", ERR_MAGIC, priority=-1)
method_op("__setitem__", [OBJECT, INT, OBJECT], STATUS, "set_item", ERR_NEG_INT, priority=-1)
method_op("__setitem__", [OBJECT, INT, FLOAT], STATUS, "set_float", ERR_NEG_INT, priority=0)
method_op("pop", [dict_rprimitive, OBJECT, OBJECT], OBJECT, "pop_item", ERR_MAGIC)
method_op("isprintable", [str_rprimitive], bool_rprimitive, "is_printable", ERR_NEVER, priority=2)


@specialize_dunder("__getitem__", OBJECT)
def get_float(builder, column, args, whole):
    if builder.node_type(whole) != FLOAT or not is_tagged(builder.node_type(args[0])):
        return None
    lent = builder.accept(column, can_borrow=is_borrow_friendly_expr(builder, args[0]))
    return builder.call_c(GET_FLOAT, [lent, builder.accept(args[0], can_borrow=True)], whole.line)


@specialize_function("vcsched.cache.deltas.add")
def add_vector(builder, call, callee):
    builder.call_c(ADD_VECTOR, [builder.accept(each) for each in call.args], call.line)
    return builder.none()


def remember_names(source):
    """Where a dict is asked for a constant, as for each name of a module: mypyc has no table for that."""
    asked = r"(?m)^( +(\w+) = CPyStatics\[\d+\];.*\n +\w+ = )CPyDict_GetItem(\(\w+, \2\))"
    source.write_text(re.sub(asked, r"\1GET_NAMED\3", source.read_text()))


class Trained(build_ext):
    def build_extensions(self):
        self.force = True
        self.build_with("-fprofile-generate")
        with TemporaryDirectory() as first:
            copytree("vcsched", Path(first, "vcsched"))
            copytree(self.build_lib, first, dirs_exist_ok=True)
            env = {**os.environ, "PYTHONPATH": os.environ["TRAINED_ON"], "PYTHONHASHSEED": "0"}
            subprocess.run([sys.executable, "-m", "benchmarks.campus.training"], cwd=first, env=env, check=True)
        # What the training did not reach is compiled as ever, and not to be small.
        self.build_with("-fprofile-use", "-fprofile-partial-training", "-Werror=missing-profile")

    def build_with(self, *flags):
        plain = library.extra_compile_args, library.extra_link_args
        library.extra_compile_args, library.extra_link_args = ([*each, "-DTRAINED", *flags] for each in plain)
        super().build_extensions()
        library.extra_compile_args, library.extra_link_args = plain


modules = mypycify(Path("modules.txt").read_text().split(), opt_level="2", debug_level="0")
library = modules[0]  # has all the code; the others only import it
remember_names(Path(library.sources[0]))
library.include_dirs = [*library.include_dirs, np.get_include()]
# In one file of 700,000 lines gcc's look for misleading indentation takes minutes.
flags = ["-include", "arrays.h", "-flto", "-fno-plt", "-Wno-misleading-indentation"]
library.extra_compile_args = [*library.extra_compile_args, *flags]
library.extra_link_args = ["-flto=auto", "-O2", "-g0"]  # what is left to the linker is done on every core
setup(ext_modules=modules, cmdclass={"build_ext": Trained} if os.environ.get("TRAINED_ON") else {})
