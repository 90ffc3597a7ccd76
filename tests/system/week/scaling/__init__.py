"""Models of Cluster Autoscaler and Karpenter, and the cluster that they scale. They see only API objects."""
