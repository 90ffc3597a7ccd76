"""The kinds of held resources. A new kind is a module in this package and an entry here."""

from vcsched.cache.held.cards import HeldCards
from vcsched.cache.held.cpus import HeldCpus
from vcsched.cache.held.devices import HeldDevices
from vcsched.cache.held.kind import HeldResource
from vcsched.cache.held.ports import HeldPorts
from vcsched.cache.held.volumes import HeldVolumes

HELD_KINDS: list[type[HeldResource]] = [HeldPorts, HeldVolumes, HeldCpus, HeldDevices, HeldCards]
