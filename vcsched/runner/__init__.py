"""The runner: the first process in the pods of a submitted job, and the stand-ins for Slurm's programs.

It runs in the user's image, on an interpreter that an init container has copied there (`bundle`). So it imports only
the standard library.
"""
