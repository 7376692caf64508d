# A single node: docker compose -f docker/compose.yml up --build
services:
  sierradb:
    image: sierradb
    build:
      context: ..
      dockerfile: docker/Dockerfile
    ports:
      - "9090:9090"
    volumes:
      - sierradb-data:/app/data
    restart: unless-stopped
    # On shutdown the server gives connections five seconds to close, and syncs its data.
    stop_grace_period: 30s

volumes:
  sierradb-data:
