# A three-node cluster keeps its quorum with one node unavailable.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: sierradb
  labels: {app.kubernetes.io/name: sierradb}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: sierradb}
