"""What those who wait are told: what a gang lacks, and how its PodGroup stands."""
