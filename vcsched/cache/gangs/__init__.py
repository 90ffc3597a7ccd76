"""Jobs in the cluster state: how they are made, their states, and the pods that they have lost."""
