"""The chart and the kustomizations, rendered with helm and kubectl; a test is skipped without its program."""
