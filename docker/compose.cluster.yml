# A three-node cluster: docker compose -f docker/compose.cluster.yml up --build
# Clients connect to 127.0.0.1 on port 9090, 9091 or 9092. To check the cluster, run
# `docker compose -f docker/compose.cluster.yml exec node-0 sierradb cluster status`.
#
# The network is private to these containers, so the nodes need no cluster keys.
# For a cluster on several machines, see docs/operate/cluster.md.

x-node: &node
  image: sierradb
  pull_policy: never
  restart: unless-stopped
  # On shutdown a node transfers leadership, gives connections five seconds to close, and syncs its data.
  stop_grace_period: 30s

x-cluster: &cluster
  SIERRA_NODE_COUNT: 3
  SIERRA_NETWORK_PEERS: node-0:7000,node-1:7000,node-2:7000
  SIERRA_CLUSTER_INSECURE: "true"
  # Before you publish the ports on other interfaces, replace this with SIERRA_ACCESS_PASSWORD.
  SIERRA_ACCESS_PROTECTED_MODE: "false"

services:
  node-0:
    <<: *node
    # Only this service builds the image, because Docker rejects several builds with the same name.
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
