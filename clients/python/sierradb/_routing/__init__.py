"""Sends each request to a node: connections, discovery, retries and failover."""
