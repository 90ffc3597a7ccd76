"""Answers to users' questions: what the cluster state says (`questions`), and what a simulation shows (`trials`)."""
