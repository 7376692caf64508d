"""Followers of the feed, and the workers of consumer groups."""
