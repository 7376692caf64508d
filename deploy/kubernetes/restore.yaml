# Restores a backup into a new volume for the pod sierradb-0. See "Restore from S3" in README.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-sierradb-0
  labels: {app.kubernetes.io/name: sierradb}
spec:
  # Keep equal to volumeClaimTemplates in statefulset.yaml.
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 50Gi}
---
apiVersion: v1
kind: Pod
metadata:
  name: sierradb-restore
  labels: {app.kubernetes.io/name: sierradb-restore}
spec:
  restartPolicy: Never
  enableServiceLinks: false
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 999
    runAsGroup: 999
    fsGroup: 999
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: restore
      image: sierradb:latest # Replace with your image. See docker/README.md.
      imagePullPolicy: IfNotPresent
      args: [restore, "$(BACKUP_TARGET)", --dir, /app/data]
      envFrom:
        - secretRef: {name: sierradb-backup}
      env:
        - {name: SIERRA_HEAP, value: 1g}
      resources:
        requests: {cpu: "1", memory: 2Gi}
        limits: {memory: 4Gi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /app/data}
        - {name: tmp, mountPath: /tmp}
  volumes:
    - name: data
      persistentVolumeClaim: {claimName: data-sierradb-0}
    - name: tmp
      emptyDir: {}
