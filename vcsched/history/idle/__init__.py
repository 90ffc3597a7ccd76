"""GPUs that are allocated but idle: `dcgm` reads their load, `meter` records it, and `enforcer` warns and ends jobs."""
