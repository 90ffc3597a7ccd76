"""Tests on a cluster with real kubelets; see README.md here."""
