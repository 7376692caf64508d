# Keeps a standby in the volume of the future pod sierradb-0. See "Standby" in README.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-sierradb-0
  labels: {app.kubernetes.io/name: sierradb}
spec:
  # Keep equal to restore.yaml, and to volumeClaimTemplates in statefulset.yaml.
  accessModes: [ReadWriteOnce]
  resources:
    requests: {storage: 50Gi}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: sierradb-standby
  labels: {app.kubernetes.io/name: sierradb-standby}
spec:
  schedule: "*/10 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The next scheduled run continues the work of a run that has failed or has reached its deadline.
      activeDeadlineSeconds: 21600
      backoffLimit: 0
      template:
        metadata:
          labels: {app.kubernetes.io/name: sierradb-standby}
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
            - name: standby
              image: sierradb:latest # Replace with your image. See docker/README.md.
              imagePullPolicy: IfNotPresent
              args: [restore, "$(BACKUP_TARGET)", --dir, /app/data, --prepare]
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
