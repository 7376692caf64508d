# Prometheus alerting rules for SierraDB. See docs/operate/monitoring.md.
# The target labels job, namespace and cluster together identify a cluster. The last two are optional.
# Test them with `promtool test rules sierradb.rules.test.yml`.
groups:
  - name: sierradb
    rules:
      # Deleted pods are not targets, so they have no "up" series.
      - alert: SierraDBVanished
        expr: >-
          group by (job, namespace, cluster) (last_over_time(sierradb_build_info[7d]))
          unless group by (job, namespace, cluster) (sierradb_build_info)
          or on () absent(sierradb_build_info)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node of a SierraDB cluster reports metrics"
          description: "All nodes are down or deleted, or Prometheus cannot find them."

      # A node is recognized by its earlier metrics. The two usual job names also cover nodes that never started.
      - alert: SierraDBDown
        expr: >-
          up == 0 and on (job, namespace, cluster, instance) last_over_time(sierradb_build_info[7d])
          or up{job=~"sierradb|sierradb-nodes"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "Clients of this node must connect to another node. Check its log for the cause."

      # More servers share the labels than any of these servers has nodes in its cluster.
      - alert: SierraDBClustersShareLabels
        expr: >-
          count by (job, namespace, cluster) (sierradb_build_info)
          > (max by (job, namespace, cluster) (count without (node) (sierradb_cluster_node_up))
          or group by (job, namespace, cluster) (sierradb_build_info))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Several SierraDB clusters have the same labels"
          description: "One cluster can hide the alerts of another. Give the targets of each cluster or single server their own `cluster` label."

      - alert: SierraDBNoLeader
        expr: max by (job, namespace, cluster) (sierradb_cluster_partitions_without_leader) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "These partitions reject appends and reads. Run `sierradb cluster status` to list them and the nodes that they need."

      - alert: SierraDBNotWritable
        expr: sierradb_bucket_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Bucket {{ $labels.bucket }} on {{ $labels.instance }} rejects appends"
          description: "The disk is full or has failed, or indexes are being rebuilt. The bucket line in INFO persistence gives the reason."

      - alert: SierraDBPartitionsFailed
        expr: sierradb_partitions{state="failed"} > 0 unless ignoring (state) sierradb_cluster_node_index
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} are offline"
          description: "Stored events are corrupt. INFO partitions gives the file and offset. See docs/operate/corruption.md."

      # A cluster node forwards the reads of an offline replica, and gets time to heal it.
      - alert: SierraDBPartitionsFailed
        expr: sierradb_partitions{state="failed"} > 0 and ignoring (state) sierradb_cluster_node_index
        for: 15m
        labels: {severity: critical, mode: cluster}
        annotations:
          summary: "{{ $value }} partitions on {{ $labels.instance }} are offline"
          description: "The replicas have not healed. Run `sierradb cluster status` for the obstacle and the next step."

      - alert: SierraDBDamageFound
        expr: sierradb_scrub_findings_total > 0 or sierradb_healed_segments_total > 0 or sierradb_healing_problems > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found or healed {{ $value }} corruptions"
          description: "The disk may be failing, even if the data has healed. Check the server's log, and see docs/operate/corruption.md."

      - alert: SierraDBDiskFillsUp
        expr: >-
          sierradb_disk_free_bytes / sierradb_disk_size_bytes < 0.1
          or (sierradb_disk_free_bytes / sierradb_disk_size_bytes < 0.4
          and predict_linear(sierradb_disk_free_bytes[6h], 86400) < 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be full within a day"
          description: "The server rejects appends when about 32 MB are left. No data is lost, and appends resume when you free space."

      - alert: SierraDBDiskGone
        expr: up == 1 and on (job, namespace, cluster, instance) sierradb_build_info unless on (job, namespace, cluster, instance) sierradb_disk_free_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The data directory of {{ $labels.instance }} is missing"
          description: "The directory was deleted or unmounted, and the server rejects appends. Bring the directory back before you restart the server."

      - alert: SierraDBNodeMissing
        expr: min by (job, namespace, cluster, node) (sierradb_cluster_node_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is unreachable from at least one other node"
          description: "Three replicas tolerate only one failure, so bring the node back soon. If it is running, `sierradb cluster status` shows why it cannot join."

      - alert: SierraDBConflict
        expr: sierradb_cluster_conflict_first_sequence
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $labels.instance }} has the events of partition {{ $labels.partition }} from sequence {{ $value }}"
          description: "A disk was rolled back to an old copy, or only some nodes accepted a loss. See Node restored from a disk snapshot in docs/operate/data-loss.md."

      - alert: SierraDBFewCopies
        expr: max by (job, namespace, cluster) (sierradb_cluster_partitions_with_few_copies) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions are under-replicated"
          description: "Run `sierradb cluster status` to list them."

      - alert: SierraDBCopyBlocked
        expr: sierradb_cluster_copy_blocked == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot finish copying its partitions: {{ $labels.reason }}"
          description: "Run `sierradb cluster status` for the cause and the remedy. The copy resumes automatically."

      - alert: SierraDBLag
        expr: min_over_time(sierradb_cluster_lag_entries[10m]) > 10000
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has a replication lag of {{ $value }} entries"
          description: "The node replicates more slowly than events are appended, cannot write to its disk, or is refilling an empty disk. Run `sierradb cluster status` for the progress."

      - alert: SierraDBLeadersChange
        expr: increase(sierradb_cluster_leader_changes_total[1h]) > 10 * sum without (state) (sierradb_partitions)
        labels: {severity: warning}
        annotations:
          summary: "Partition leaders change frequently"
          description: "{{ $labels.instance }} saw {{ $value }} leader changes in the last hour. Check the network between the nodes and garbage collection pauses."

      - alert: SierraDBClocks
        expr: max by (job, namespace, cluster) (abs(sierradb_cluster_clock_ahead_seconds)) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node clocks differ by {{ $value | humanizeDuration }}"
          description: "Events get wrong timestamps. Run `sierradb cluster status` to find the node, and check its time synchronization (NTP)."

      - alert: SierraDBSlowAppends
        expr: >-
          histogram_quantile(0.99, sum by (job, namespace, cluster, instance, le) (
          rate(sierradb_command_duration_seconds_bucket{command=~"eappend|emappend|exec"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 append latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "Check the fsync latency of all nodes, the network between them, and SLOWLOG."

      - alert: SierraDBSlowSyncs
        expr: histogram_quantile(0.99, rate(sierradb_sync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 fsync latency on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "Every append waits for fsync. See Slow appends in docs/operate/capacity.md."

      - alert: SierraDBOverloaded
        expr: sum by (job, namespace, cluster, instance) (rate(sierradb_error_replies_total{code="MAILBOXFULL"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is overloaded and rejects commands with MAILBOXFULL"
          description: "Commands arrive faster than the disk can handle them."

      - alert: SierraDBConnectionsRefused
        expr: increase(sierradb_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects new connections"
          description: "The server has reached limits.max_connections."

      - alert: SierraDBClientMemory
        expr: sierradb_client_memory_bytes / sierradb_client_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Clients of {{ $labels.instance }} use over 90% of limits.memory_bytes"
          description: "The server rejects large commands and replies with MAILBOXFULL. CLIENT LIST shows clients that do not read their replies."

      - alert: SierraDBIndexes
        expr: sierradb_index_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its indexes"
          description: "Missing indexes slow down startup. Check index_last_error in INFO persistence."

      - alert: SierraDBMergesLag
        expr: sierradb_index_merges_lag == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Index merges on {{ $labels.instance }} are falling behind"
          description: "Appends and reads slow down. The disk is full or too slow for the load."

      # Only the node that was backed up knows the time. These two rules remember the times after the loss of that
      # node or its disk, until the whole cluster has been gone for seven days.
      - record: kind:sierradb_backup_timestamp_seconds:max
        expr: >-
          max by (job, namespace, cluster, kind) (last_over_time(sierradb_backup_timestamp_seconds[27h]))
          or last_over_time(kind:sierradb_backup_timestamp_seconds:max[7d])
          and on (job, namespace, cluster) last_over_time(sierradb_last_backup_timestamp_seconds[7d])

      - record: kind:sierradb_backup_retired_timestamp_seconds:max
        expr: >-
          max by (job, namespace, cluster, kind) (max_over_time(kind:sierradb_backup_retired_timestamp_seconds:max[7d])
          or sierradb_backup_retired_timestamp_seconds <= time())
          and on (job, namespace, cluster) last_over_time(sierradb_last_backup_timestamp_seconds[7d])

      # The last clause covers a store whose kinds are all retired.
      - alert: SierraDBBackupOld
        expr: >-
          time() - kind:sierradb_backup_timestamp_seconds:max{kind!="continuous"} > 26 * 3600
          unless kind:sierradb_backup_timestamp_seconds:max <= kind:sierradb_backup_retired_timestamp_seconds:max
          or on (job, namespace, cluster)
          time() - (max by (job, namespace, cluster) (sierradb_last_backup_timestamp_seconds) > 0) > 26 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The last successful {{ with $labels.kind }}--{{ . }} {{ end }}backup is {{ $value | humanizeDuration }} old"
          description: "Backups are not running, are failing, or have found corruption. Run `sierradb backup` manually and check its output.{{ with $labels.kind }} If you no longer make this backup, run ECUT RETIRE {{ . }}.{{ end }}"

      - alert: SierraDBRecoveryPointOld
        expr: >-
          time() - kind:sierradb_backup_timestamp_seconds:max{kind="continuous"} > 300
          unless kind:sierradb_backup_timestamp_seconds:max <= kind:sierradb_backup_retired_timestamp_seconds:max
          unless time() - kind:sierradb_backup_timestamp_seconds:max - 300
          <= on (job, namespace, cluster) group_left () max by (job, namespace, cluster) (last_over_time(sierradb_backup_interval_seconds[1h]))
        labels: {severity: critical}
        annotations:
          summary: "The recovery point of the continuous backup is {{ $value | humanizeDuration }} old"
          description: "Newer events are not backed up. Check the output of `sierradb backup --follow`. If you no longer make this backup, run ECUT RETIRE continuous."

      - alert: SierraDBNoBackup
        expr: max by (job, namespace, cluster) (sierradb_last_backup_timestamp_seconds) == 0
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: "No node has recorded a backup"
          description: "Schedule backups. See docs/operate/backup.md."

      # The rule remembers a standby for seven days, in case its machine is down. The second half covers the CronJob.
      - alert: SierraDBStandbyOld
        expr: >-
          time() - last_over_time(sierradb_standby_last_success_timestamp_seconds[7d]) > 3600
          or
          time() - (kube_cronjob_status_last_successful_time{cronjob=~"sierradb-standby(-[0-9]+)?"} or kube_cronjob_created{cronjob=~"sierradb-standby(-[0-9]+)?"}) > 3600
        labels: {severity: warning}
        annotations:
          summary: "A standby has not been updated for over an hour"
          description: "A promotion would take longer, and erased data stays in the standby. Check the output of `sierradb restore --prepare`."

      - alert: SierraDBRestoreAwaitsReplicas
        expr: sierradb_restore_awaits_replicas == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: "The restored cluster of {{ $labels.instance }} rejects appends for lack of replicas"
          description: "Start the other nodes, and watch `sierradb cluster status`. `ERESTORE ONECOPY` accepts appends with a single copy."

      - alert: SierraDBRestoreHoldsDeadlines
        expr: sierradb_restore_holds_deadlines == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The restored store of {{ $labels.instance }} holds its deadlines"
          description: "Repeat the lost appends that cancel deadlines, and then run `ERESTORE DEADLINES`."

      - alert: SierraDBSealed
        expr: sierradb_sealed == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} rejects appends, because a restored store has taken over its backup"
          description: "Point the applications at the new store. If the takeover was a mistake, run `ERESTORE UNSEAL`, and take the backup target back."

      - alert: SierraDBStandbyRecoveryPointOld
        expr: sierradb_standby_last_success_timestamp_seconds - sierradb_standby_recovery_point_timestamp_seconds > 26 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The newest recovery point in the target of the standby on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "Unless the store is idle, its backup has stopped or writes to another target."

      - alert: SierraDBErasuresLate
        expr: sierradb_erasures_waiting and sierradb_erasures_oldest_age_seconds > sierradb_erase_delay_seconds + 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} erasures are pending on {{ $labels.instance }}, and the oldest is over an hour late"
          description: "The erased data is still in the files of this node. EERASED shows how many segments await compaction."

      - alert: SierraDBErasuresBlocked
        expr: sierradb_erasures_waiting and sierradb_erasures_blocked == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} erasures are blocked on {{ $labels.instance }}"
          description: "The erased data is still in the files of this node. The field waits_for of EERASED gives the reason."

      # No "for": the server already waits 45 seconds before it reports hung cold storage.
      - alert: SierraDBArchiveFailing
        expr: sierradb_archive_failing == 1
        labels: {severity: warning}
        annotations:
          summary: "The cold storage of {{ $labels.instance }} is failing"
          description: "Old events may be unreadable, and the local disk may fill up. Check archive_last_error in INFO persistence."

      - alert: SierraDBClockInDoubt
        expr: sierradb_retention_clock_in_doubt == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} jumped by more than a day, or the node was down that long"
          description: "Time-based retention is paused, so the disk may fill up. Check the clock, then run ERETAIN CLOCK with the current UTC date."

      # A healthy group lags by five seconds of appends, plus up to 1000 filtered events per member.
      - alert: SierraDBGroupBehind
        expr: >-
          max by (job, namespace, cluster, group) (sierradb_group_lag_events) > 1000 * (10 + max by (job, namespace, cluster, group) (sierradb_group_members))
          unless max by (job, namespace, cluster, group) (sierradb_group_lag_events)
          < on (job, namespace, cluster) group_left () max by (job, namespace, cluster) (increase(sierradb_events_total[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} lags by {{ $value }} events"
          description: "The lag exceeds five minutes of appends. The members are too slow or too few, or events wait in delayed streams. ESUBS GROUPS lists both."

      - alert: SierraDBGroupWithoutMembers
        expr: max by (job, namespace, cluster, group) (sierradb_group_members) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} has no members"
          description: "Start its consumers. If you no longer need the group, run EGROUP {{ $labels.group }} DELETE."

      - alert: SierraDBGroupMemberHangs
        expr: max by (job, namespace, cluster, group, member) (sierradb_group_member_hang_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} of consumer group {{ $labels.group }} has acknowledged nothing for {{ $value | humanizeDuration }}"
          description: "The member keeps its events because it is the only member or still sends commands. Restart it, or lower its COUNT if a page normally takes this long."

      - alert: SierraDBGroupMemberTimedOut
        expr: time() - max by (job, namespace, cluster, group, member) (sierradb_group_member_timeout_timestamp_seconds) < 3600
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} of consumer group {{ $labels.group }} timed out"
          description: "Its events were reassigned to other members. The member is stalled, or works for longer than group.member_timeout_ms without sending PING."

      - alert: SierraDBGroupStreamsSetAside
        expr: max by (job, namespace, cluster, group) (sierradb_group_set_aside_streams) > 0
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} has parked {{ $value }} streams"
          description: "ESUBS GROUPS lists the poison messages. Fix the consumers, then run EGROUP {{ $labels.group }} RETRY."

      # A stream is not counted while it is being redelivered, so the range bridges short gaps.
      - alert: SierraDBGroupStreamsDelayed
        expr: max by (job, namespace, cluster, group) (max_over_time(sierradb_group_delayed_streams[2m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} has had delayed streams for 15 minutes"
          description: "The members keep rejecting events, and the later events of these streams wait. ESUBS GROUPS lists the events."

      - alert: SierraDBGroupRetriesPending
        expr: max by (job, namespace, cluster, group) (sierradb_group_retrying_streams) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} has had streams to redeliver for 15 minutes"
          description: "The members are missing, stalled or too slow. ESUBS GROUPS shows the members and the lag."

      - alert: SierraDBWorkersEntriesSetAside
        expr: max by (job, namespace, cluster, stream, group) (sierradb_workers_set_aside_entries) > 0
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} on stream {{ $labels.stream }} has parked {{ $value }} entries"
          description: "ESUBS WORKERS lists the entries. Fix the consumers, then redeliver the entries from the web console."

      - alert: SierraDBGroupPartitionsUnreadable
        expr: max by (job, namespace, cluster, group) (sierradb_group_unreadable_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} cannot read {{ $value }} of its partitions"
          description: "Events in these partitions are not delivered. ESUBS GROUPS lists the partitions. Check the logs of the nodes that the members use."

      - alert: SierraDBFeedConsumerBehind
        # A consumer that moves to another node leaves a stale series behind, so the smallest lag counts.
        expr: >-
          min by (job, namespace, cluster, group, name) (sierradb_poller_lag_events) > 10000
          unless min by (job, namespace, cluster, group, name) (sierradb_poller_lag_events)
          < on (job, namespace, cluster) group_left () max by (job, namespace, cluster) (increase(sierradb_events_total[5m]))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "EFEED consumer {{ $labels.name }} lags by {{ $value }} events"
          description: "The consumer is too slow or has stopped polling. ESUBS shows its idle time."

      - alert: SierraDBFeedConsumerMissing
        # Nodes forget idle names, so look back a day. SierraDBGroupWithoutMembers covers groups.
        expr: >-
          min by (job, namespace, cluster, name) (last_over_time(sierradb_poller_idle_seconds{group=""}[1d]))
          unless min by (job, namespace, cluster, name) (sierradb_poller_idle_seconds{group=""}) < 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "EFEED consumer {{ $labels.name }} has stopped polling"
          description: "Restart the consumer. If you removed it on purpose, this alert ends after a day."

      - alert: SierraDBDeadlinesOverdue
        expr: sierradb_deadlines_overdue_seconds > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A deadline on {{ $labels.instance }} is overdue by {{ $value | humanizeDuration }}"
          description: "Check deadlines.enabled, the free disk space and sierradb_deadlines_clock_lag_seconds."

      - alert: SierraDBCertificateEnds
        expr: sierradb_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the certificate files. The server reloads them automatically."

      - alert: SierraDBCertificateBad
        expr: sierradb_tls_certificate_current == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load its new TLS certificate"
          description: "The server still uses the previous certificate. Check its log for the reason."

      - alert: SierraDBPauses
        expr: >-
          sum by (job, namespace, cluster, instance) (rate(jvm_gc_collection_seconds_sum{gc!~".*Cycles"}[5m])) > 0.1
          and on (job, namespace, cluster, instance) sierradb_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} spends {{ $value | humanizePercentage }} of its time in garbage collection pauses"
          description: "The heap is too small. Increase SIERRA_HEAP."

      # ZGC, if the operator chooses it, does not pause when the heap is too small. It collects continuously, and stalls threads that allocate.
      - alert: SierraDBHeapTooSmall
        expr: >-
          sum by (job, namespace, cluster, instance) (rate(jvm_gc_collection_seconds_sum{gc=~".*Cycles"}[5m])) > 0.5
          and on (job, namespace, cluster, instance) sierradb_build_info
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The garbage collector of {{ $labels.instance }} runs most of the time"
          description: "The heap is too small. Increase SIERRA_HEAP."
