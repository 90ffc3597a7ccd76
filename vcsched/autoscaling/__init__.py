"""Scheduling on a cluster with a node autoscaler (docs/tasks/autoscaling.md). None of it runs on a fixed cluster.

plugin           connects the parts to a session, and protects running jobs from scale-down
admission        admits jobs whatever the cluster's size is
scale_ups        when a job asks for nodes, and when it gives up
pauses           what lengthens or ends the pause after that
rivals           which jobs want the same nodes
spare_nodes      which jobs take the nodes that come for others, at a maximum
capability_line  which jobs ask next under a capability, and what is held for them
room             how many pods the nodes take
answers          what the autoscaler has said to a job
shortfall        which pods lack nodes, and where those must be
manifests        the request pods that say so
arrivals         keeps a gang's nodes until the last one is ready
replacements     asks for nodes in place of those that are marked for removal
"""
