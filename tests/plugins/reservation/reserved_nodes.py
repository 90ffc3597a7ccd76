"""Reads which nodes are reserved."""


def reserved(world, name="large"):
    found = world.job(name).reserved
    return set(found.nodes) if found else set()
