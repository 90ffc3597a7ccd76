"""Evaluates the CEL expressions of device selectors as Kubernetes does, on the cel-cpp runtime. Start at `program`."""
