"""The simulator: a Kubernetes API server in one process, for tests, the demo and benchmarks.

`World` builds the objects, and `ApiServer` serves them. A simulated kubelet and simulated controllers create pods and
take them through their phases. The simulator is not part of the scheduler. It imports only `kube`, and only `cli`,
tests and benchmarks import the simulator.
"""
