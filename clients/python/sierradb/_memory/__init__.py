"""The in-memory server behind the stores of `sierradb.testing`."""
