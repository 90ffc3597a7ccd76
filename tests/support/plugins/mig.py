"""The MIG geometries of the tests of shared GPUs."""

MIG = """
nvidia:
  gpuMemoryFactor: %d
  knownMigGeometries:
  - models: [A100]
    allowedGeometries:
    - {group: group1, geometries: [{name: 1g.5gb, memory: 5120, count: 7}]}
    - {group: group2, geometries: [{name: 2g.10gb, memory: 10240, count: 3}, {name: 1g.5gb, memory: 5120, count: 1}]}
"""
