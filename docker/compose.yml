# A single node: docker compose -f docker/compose.yml up --build
services:
  sierradb:
    image: sierradb
    build:
      context: ..
      dockerfile: docker/Dockerfile
    environment:
      # Before you publish the port on other interfaces, replace this with SIERRA_ACCESS_PASSWORD.
      SIERRA_ACCESS_PROTECTED_MODE: "false"
    ports:
      - "127.0.0.1:9090:9090"
    volumes:
      - sierradb-data:/app/data
    restart: unless-stopped
    # On shutdown the server gives connections five seconds to close, and syncs its data.
    stop_grace_period: 30s

volumes:
  sierradb-data:
