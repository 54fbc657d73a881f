"""Clusters, clients and loads that the tests and benchmarks with real processes share."""
