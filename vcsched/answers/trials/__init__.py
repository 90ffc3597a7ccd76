"""What-if simulations, which run the scheduler's own sessions in a forked process that writes nothing."""
