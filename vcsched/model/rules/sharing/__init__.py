"""Rules for GPUs and NPUs that several pods share, or for which the scheduler must choose the card (spec 07 §6-11).

The module `cards` has the data types. The module `kind` has the base class, with the card selection that all device
plugins have in common. `gpu_share`, `vgpu` (with `mig`), `ascend` and `mindcluster` each implement the protocol of one
device plugin. Nothing here has state.
"""
