"""The job controller (spec 09 §1 to §8). Only `controller` and `resources` send requests; the rest is pure."""
