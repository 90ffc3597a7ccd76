"""Gangs whose pods come in stages. `placeholders` keeps a task for each pod to come; `templates` and `rollouts` say
which these are, for operators and for Deployments."""
