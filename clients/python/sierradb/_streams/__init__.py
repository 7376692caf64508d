"""Reads, writes and folds of streams, and their snapshots."""
