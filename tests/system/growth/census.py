"""Finds all containers by walking from object to object, so that no list of them has to be kept."""

import asyncio
import gc
import sys
import types
from collections import Counter, deque

import numpy as np

_LEAVES = (str, bytes, int, float, type(None), type, types.ModuleType, types.CodeType, asyncio.AbstractEventLoop)
_CONTAINERS = (dict, list, set, frozenset, deque, tuple, bytearray)


def module_globals():
    """Return the variables of the product's modules, by name."""
    modules = {name: each for name, each in sys.modules.items() if name.startswith("vcsched.")}
    return {
        f"{name}.{key}": value
        for name, module in modules.items()
        if not name.startswith("vcsched.simulator")
        for key, value in vars(module).items()
        if not key.startswith("__")
    }


def walk(roots, skip=()):
    """Yield each object that the named roots lead to, with the path of our attributes to it. An `lru_cache` with a
    limit is not entered, nor is the API server."""
    seen, todo = {id(each): each for each in skip}, deque(((name,), root) for name, root in roots.items())
    while todo:
        where, obj = todo.popleft()
        if id(obj) in seen or type(obj).__module__.startswith(("vcsched.simulator.", "tests.system.week.")):
            continue
        seen[id(obj)] = obj
        yield where, obj
        if isinstance(obj, _LEAVES) or (type(obj).__name__ == "_lru_cache_wrapper" and obj.cache_info().maxsize):
            continue
        if isinstance(obj, dict):
            todo.extend((where, each) for pair in obj.items() for each in pair)
        elif isinstance(obj, types.FunctionType):
            todo.extend(((*where, obj.__qualname__), each) for each in obj.__closure__ or ())
        elif type(obj).__module__.startswith("vcsched.") and not isinstance(obj, _CONTAINERS):
            owner = type(obj).__name__
            todo.extend(((*where, f"{owner}.{name}"), getattr(obj, name, None)) for name in _attributes(obj))
        else:
            todo.extend((where, each) for each in gc.get_referents(obj))


def _attributes(obj):
    names = [name for kind in type(obj).__mro__ for name in getattr(kind, "__slots__", ())]
    names += [*getattr(obj, "__dict__", ()), *getattr(obj, "__struct_fields__", ())]
    return [name for name in names if not name.startswith("__")]


def entries(roots, skip=()):
    """Return the number of entries in containers and arrays, by the path to them."""
    gc.collect()
    sizes = Counter()
    for where, obj in walk(roots, skip):
        if isinstance(obj, (np.ndarray, *_CONTAINERS)):
            sizes[where] += obj.size if isinstance(obj, np.ndarray) else len(obj)
    return sizes


def grown(before, after):
    """Describe each attribute that holds more entries, unless it is only reached through another such attribute."""
    totals = Counter(), Counter()
    for sizes, total in zip((before, after), totals, strict=True):
        for path, size in sizes.items():
            total[path[-1]] += size
    names = set(totals[1] - totals[0])
    paths = {path[-1]: path for path in after - before if path[-1] in names and names.isdisjoint(path[:-1])}
    return [f"{' > '.join(path[-4:])}: {totals[0][name]}, then {totals[1][name]}" for name, path in paths.items()]


def size_bytes(roots, skip=()):
    """Return the memory that the roots lead to, with the allocator's rounding."""
    gc.collect()
    return sum(-(-sys.getsizeof(obj) // 16) * 16 for _, obj in walk(roots, skip))
