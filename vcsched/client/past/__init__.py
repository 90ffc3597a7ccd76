"""Questions to the job history."""
