"""Random `scheduler.conf` files: the order of the evicting actions, and the tier and order of each plugin."""

import pytest
import yaml

from tests.support.mixed_gpus import Mixed

SHARES = ("proportion", "capacity", "tree")
OPTIONAL = ("conformance", "drf", "overcommit", "reservation", "nodeorder", "binpack")
SWITCHES = {
    "gang": {"enablePreemptable": False, "enableReclaimable": False},
    "drf": {"enablePreemptable": False},
    "fairshare": {"arguments": {"fairshare.tenants": "users"}},
    "tree": {"name": "capacity", "enableHierarchy": True},
}


def configuration(rng, *, actions=(), plugins=(), arguments=None):
    """Return a configuration with these evicting actions and plugins, and one of `SHARES`. `arguments` are by name."""
    prefix = rng.choice(["", "gang"])
    evicting = [prefix + name for name in ("preempt", "reclaim") if name in actions or rng.random() < 0.5]
    rng.shuffle(evicting)
    names = ["priority", "gang", "predicates", rng.choice(SHARES), *plugins]
    names += [name for name in OPTIONAL if name not in names and rng.random() < 0.5]
    rng.shuffle(names)
    entries = [{"name": name} | SWITCHES.get(name, {}) for name in names]
    for name, each in (arguments or {}).items():
        entries[names.index(name)]["arguments"] = each
    cut = rng.randint(1, len(entries))
    tiers = [{"plugins": tier} for tier in (entries[:cut], entries[cut:]) if tier]
    return yaml.safe_dump({"actions": ", ".join(["enqueue", "allocate", *evicting, "backfill"]), "tiers": tiers})


def cluster(conf, nodes):
    """Return a cluster with so many nodes of 8 GPUs, named `h100-0` and so on."""
    world = Mixed(conf=conf.replace("{", "{{").replace("}", "}}"), h100=nodes)
    world.conf = conf
    world.queue("root")
    return world


def seeds_of(few, many):
    """Run a test with `seeds`: a few in CI, and further ones in `make fuzz`."""
    further = pytest.param(range(few, many), marks=pytest.mark.fuzz)
    return pytest.mark.parametrize("seeds", [range(few), further], ids=["few", "many"])
