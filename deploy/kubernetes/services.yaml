# The service for clients. Every node accepts every command.
apiVersion: v1
kind: Service
metadata:
  name: sierradb
  labels: {app.kubernetes.io/name: sierradb}
spec:
  selector: {app.kubernetes.io/name: sierradb}
  ports:
    - {name: resp, port: 9090, targetPort: resp}
---
# Headless service for node discovery. It includes pods that are not ready, because a new cluster
# becomes ready only after all nodes have found each other.
apiVersion: v1
kind: Service
metadata:
  name: sierradb-nodes
  labels: {app.kubernetes.io/name: sierradb}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: sierradb}
  ports:
    - {name: cluster, port: 7000, targetPort: cluster}
    - {name: admin, port: 19090, targetPort: admin}
