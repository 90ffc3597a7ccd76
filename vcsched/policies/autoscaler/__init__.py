"""What is known of a node autoscaler, and the pods that ask it for nodes."""
