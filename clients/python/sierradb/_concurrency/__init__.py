"""Time limits and synchronization, for threads and for asyncio."""
