"""CEL as Kubernetes evaluates it for a device, on the cel-cpp runtime. `program` is the entry."""
