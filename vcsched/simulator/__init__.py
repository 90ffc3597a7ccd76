"""The simulator: a Kubernetes API server in one process, with pods that run, for tests, demo, benchmarks.

`World` creates the objects, `ApiServer` serves them, and stand-ins for the kubelet and the ReplicaSet controller run
the pods. The simulator is not part of the scheduler. It imports only `kube`, and only `cli`, tests and benchmarks
import the simulator.
"""
