"""Laws that hold in every configuration of actions and plugins. Each file tests one on random clusters."""
