"""The CPUs that kubelets pin for pods, by NUMA node."""
