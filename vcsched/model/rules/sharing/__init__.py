"""Shared devices: cards that several pods use, or that the scheduler has to choose (spec 07 §6-11).

`cards` has the values, and `kind` the selection that all kinds of devices have in common. `gpu_share`, `vgpu` with
`mig`, `ascend` and `mindcluster` each speak the protocol of one device plugin. Nothing here has state.
"""
