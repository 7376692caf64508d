# Three nodes that are one store: docker compose -f docker/compose.cluster.yml up --build
# Clients connect to any of 127.0.0.1:9090, 9091 and 9092. `docker compose -f docker/compose.cluster.yml exec
# node-0 sierradb cluster status` tells how the cluster is.
#
# The network belongs to these containers alone, so what the nodes say to each other needs no keys
# (docs/cluster.md has what other machines need).

x-node: &node
  image: sierradb
  pull_policy: never
  restart: unless-stopped
  # A node hands over what it leads, connections get five seconds to end; then everything is synced.
  stop_grace_period: 30s

x-cluster: &cluster
  SIERRA_NODE_COUNT: 3
  SIERRA_NETWORK_PEERS: node-0:7000,node-1:7000,node-2:7000
  SIERRA_CLUSTER_INSECURE: "true"

services:
  node-0:
    <<: *node
    # Only this one builds the image: Docker refuses one name from several builds.
    build:
      context: ..
      dockerfile: docker/Dockerfile
    hostname: node-0
    environment:
      <<: *cluster
      SIERRA_NODE_INDEX: 0
      SIERRA_NETWORK_CLUSTER_ADDRESS: node-0:7000
    ports: ["127.0.0.1:9090:9090"]
    volumes: ["data-0:/app/data"]
  node-1:
    <<: *node
    hostname: node-1
    environment:
      <<: *cluster
      SIERRA_NODE_INDEX: 1
      SIERRA_NETWORK_CLUSTER_ADDRESS: node-1:7000
    ports: ["127.0.0.1:9091:9090"]
    volumes: ["data-1:/app/data"]
  node-2:
    <<: *node
    hostname: node-2
    environment:
      <<: *cluster
      SIERRA_NODE_INDEX: 2
      SIERRA_NETWORK_CLUSTER_ADDRESS: node-2:7000
    ports: ["127.0.0.1:9092:9090"]
    volumes: ["data-2:/app/data"]

volumes:
  data-0:
  data-1:
  data-2:
