"""Sessions on the application's database, for each driver and SQL dialect."""
