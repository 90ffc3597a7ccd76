"""The cost of everything that the chart installs, beside kube-scheduler, for Jobs that start, run and end."""
