"""SQL read models: their checkpoints, their checks, and the waits for them."""
