"""What would happen if: tried by the scheduler's own sessions, in a copy of the process that writes nothing."""
