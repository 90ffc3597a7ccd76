"""Scheduling on a cluster with a node autoscaler (docs/tasks/autoscaling.md). None of it runs on a fixed cluster.

`plugins._automatic.autoscaling` connects these modules to a session, and protects running jobs from scale-down.

admission           admits jobs whatever the cluster's size is
scale_ups           which jobs ask for nodes
attempts            how long a job asks, and how long it pauses
growth              whether nodes are on their way for a pod
competing_requests  which jobs want the same nodes, and who gets them first
capability_line     which jobs ask next under a capability, and what is held for them
node_pools          which NodePools suit a pod, and how many such pods their limits allow
room                how many pods fit the present nodes
shortfall           which pods lack nodes, and where those nodes must be
manifests           the specs of the request pods that ask for such nodes
arrivals            holds a gang's nodes until the last one is ready
replacements        asks for nodes in place of those that are marked for removal
"""
