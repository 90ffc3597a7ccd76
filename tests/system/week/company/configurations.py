"""The company's `scheduler.conf`: the shipped one, with the changes that the manual gives for a shared cluster."""

_PLAIN = """
actions: "enqueue, allocate, reclaim, preempt, backfill"
tiers:
- plugins:
  - name: priority
  - {name: gang, enablePreemptable: false, enableReclaimable: false}
  - name: conformance
  - name: pdb
  - name: reservation
- plugins:
  - name: overcommit
  - name: resourcequota
  - {name: fairshare, arguments: {fairshare.tenants: users}}
  - {name: drf, enablePreemptable: false}
  - name: predicates
  - {name: capacity, enableHierarchy: true}
  - name: nodeorder
  - name: binpack
  - name: fragmentation
"""
CONFIGURATIONS = {"plain": _PLAIN, "gang": _PLAIN.replace("reclaim, preempt,", "gangreclaim, gangpreempt,")}
