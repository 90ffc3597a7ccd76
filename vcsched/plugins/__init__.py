"""The built-in plugins, one module or package each. They order jobs, filter and score nodes, and vote on victims.

No plugin imports another.
"""
