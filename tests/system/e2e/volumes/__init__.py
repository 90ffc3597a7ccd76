"""Pods with volumes on a real control plane: beside kube-scheduler, and from claim to running pod."""
