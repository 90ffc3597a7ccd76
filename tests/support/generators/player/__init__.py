"""A player does to one cluster whatever its users, their controllers and its owner can do, in any order.

`moves` has what it does, `promises` what must hold after each session, whatever was done. What breaks a promise is
shrunk to the few moves that it takes, and printed as a program.
"""
