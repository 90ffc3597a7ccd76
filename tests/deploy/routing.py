"""The chart's admission policies that route pods."""

POLICIES = "--api-versions=admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"
