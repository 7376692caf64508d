# Example configuration for a three-node cluster. Each target is the network.admin_address of a node.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - sierradb.rules.yml

scrape_configs:
  - job_name: sierradb
    static_configs:
      - targets: ["127.0.0.1:19090", "127.0.0.1:19091", "127.0.0.1:19092"]
        labels: {cluster: production} # a different name for each cluster or single server
