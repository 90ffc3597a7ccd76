"""The search for the cheapest victims that let a job start."""
