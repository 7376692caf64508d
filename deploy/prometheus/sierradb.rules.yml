# When to wake somebody up for SierraDB. docs/operations.md says what the numbers mean and what to do.
# `promtool test rules sierradb.rules.test.yml` tries them.
groups:
  - name: sierradb
    rules:
      - alert: SierraDBDown
        expr: up{job="sierradb"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Clients of this node have to connect to another one. Its log says why it has stopped."

      - alert: SierraDBNoLeader
        expr: max by (job) (sierradb_cluster_partitions_without_leader) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions take no appends"
          description: "They have no leader. `sierradb cluster status` names them and the nodes that they need."

      - alert: SierraDBNotWritable
        expr: sierradb_bucket_writable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "bucket {{ $labels.bucket }} of {{ $labels.instance }} takes no appends"
          description: "The reason is in its line of INFO persistence: a full disk, a failed one, or indexes that are being rebuilt."

      - alert: SierraDBPartitionsFailed
        expr: sierradb_partitions{state="failed"} > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} are out of service"
          description: "Stored events do not verify. INFO partitions names file and offset; see docs/damage.md."

      - alert: SierraDBDamageFound
        expr: sierradb_scrub_findings_total > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} damages on the disk of {{ $labels.instance }}"
          description: "INFO persistence has the last one in scrub_last_finding. The disk is not to be trusted."

      - alert: SierraDBDiskFillsUp
        expr: >-
          sierradb_disk_free_bytes / sierradb_disk_size_bytes < 0.1
          or (sierradb_disk_free_bytes / sierradb_disk_size_bytes < 0.4
          and predict_linear(sierradb_disk_free_bytes[6h], 86400) < 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "the disk of {{ $labels.instance }} is nearly full, or will be within a day"
          description: "Appends are refused when about 32 MB are left. Nothing is lost, and they go on when there is room."

      - alert: SierraDBDiskGone
        expr: up{job="sierradb"} == 1 unless on (job, instance) sierradb_disk_free_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "the data directory of {{ $labels.instance }} is gone"
          description: "It was deleted or unmounted, and no appends are taken. Bring it back before the server is started again."

      - alert: SierraDBNodeMissing
        expr: min by (job, node) (sierradb_cluster_node_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "node {{ $labels.node }} is not heard by all others"
          description: "Of three copies one may be lost. Bring the node back before another one goes. If it runs, `sierradb cluster status` says what does not fit."

      - alert: SierraDBConflict
        expr: sierradb_cluster_conflict_first_sequence
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "only {{ $labels.instance }} has the events of partition {{ $labels.partition }} from {{ $value }} on"
          description: "A disk was set back to an old copy. See An old copy of a disk in docs/damage.md."

      - alert: SierraDBFewCopies
        expr: max by (job) (sierradb_cluster_partitions_with_few_copies) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions have fewer copies than they should"
          description: "`sierradb cluster status` names them."

      - alert: SierraDBLag
        expr: min_over_time(sierradb_cluster_lag_entries[10m]) > 10000
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind"
          description: "It copies more slowly than others append, or cannot write."

      - alert: SierraDBLeadersChange
        expr: increase(sierradb_cluster_leader_changes_total[1h]) > 10 * sum without (state) (sierradb_partitions)
        labels: {severity: warning}
        annotations:
          summary: "leaders of the cluster keep changing"
          description: "{{ $labels.instance }} has seen {{ $value }} changes within an hour. Look at the network between the nodes, and at pauses."

      - alert: SierraDBClocks
        expr: max by (job) (abs(sierradb_cluster_clock_ahead_seconds)) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "clocks of the nodes differ by {{ $value | humanizeDuration }}"
          description: "Events get wrong times. `sierradb cluster status` names the node; see why its machine does not set its clock by the network."

      - alert: SierraDBSlowAppends
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (
          rate(sierradb_command_duration_seconds_bucket{command=~"eappend|emappend|exec"}[5m]))) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "one of 100 appends at {{ $labels.instance }} takes {{ $value | humanizeDuration }} or longer"
          description: "Look at the syncs of all nodes, at the network between them, and at SLOWLOG."

      - alert: SierraDBSlowSyncs
        expr: histogram_quantile(0.99, rate(sierradb_sync_duration_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "syncs of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "Appends wait for them. See Files in docs/operations.md for what holds a disk up."

      - alert: SierraDBOverloaded
        expr: sum by (job, instance) (rate(sierradb_error_replies_total{code="MAILBOXFULL"}[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refuses commands because too many wait"
          description: "More comes than the disk takes."

      - alert: SierraDBConnectionsRefused
        expr: increase(sierradb_connections_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} turns clients away"
          description: "limits.max_connections is reached."

      - alert: SierraDBClientMemory
        expr: sierradb_client_memory_bytes / sierradb_client_memory_limit_bytes > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "limits.memory_bytes of {{ $labels.instance }} is nearly used up"
          description: "Then connections are closed that ask for more. CLIENT LIST shows who does not read."

      - alert: SierraDBIndexes
        expr: sierradb_index_failing == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write its indexes"
          description: "index_last_error in INFO persistence says why. Starts take longer without them."

      - alert: SierraDBMergesLag
        expr: sierradb_index_merges_lag == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} merges its indexes more slowly than it makes them"
          description: "Appends and reads get slower. The disk is too slow for the load, or full."

      # A backup is known to the node that it was made of.
      - alert: SierraDBBackupOld
        expr: time() - (max by (job) (sierradb_last_backup_timestamp_seconds) > 0) > 26 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the last good backup is {{ $value | humanizeDuration }} old"
          description: "Backups do not run, fail, or find damage. Run `sierradb backup` by hand and read what it says."

      - alert: SierraDBNoBackup
        expr: max by (job) (sierradb_last_backup_timestamp_seconds) == 0
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: "no node knows of a backup"
          description: "See Backups in docs/operations.md."

      - alert: SierraDBErasuresLate
        expr: sierradb_erasures_waiting and sierradb_erasures_oldest_age_seconds > sierradb_erase_delay_seconds + 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} erasures wait for {{ $labels.instance }}, an hour longer than erase.delay_ms"
          description: "What was erased is still in its files. EERASED tells how many segments are left."

      - alert: SierraDBErasuresBlocked
        expr: sierradb_erasures_waiting and sierradb_erasures_blocked == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} erasures wait for {{ $labels.instance }}, which cannot go on with them"
          description: "What was erased is still in its files. EERASED says why in waits_for."

      # No "for": the server already waits 45 seconds before it reports an archive that hangs.
      - alert: SierraDBArchiveFailing
        expr: sierradb_archive_failing == 1
        labels: {severity: warning}
        annotations:
          summary: "the archive of {{ $labels.instance }} is away, hangs or takes no more"
          description: "Old events may not be readable, and the disk fills. INFO persistence says why in archive_last_error."

      - alert: SierraDBClockInDoubt
        expr: sierradb_retention_clock_in_doubt == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the clock of {{ $labels.instance }} has jumped by more than a day, or the node was off for so long"
          description: "Rules by days wait, and the disk fills. Check the clock, then: ERETAIN CLOCK with the date of today."

      # A group that is well lags by what comes in five seconds, and by up to 1000 events that each member has left out.
      - alert: SierraDBGroupBehind
        expr: >-
          max by (job, group) (sierradb_group_lag_events) > 1000 * (10 + max by (job, group) (sierradb_group_members))
          unless max by (job, group) (sierradb_group_lag_events)
          < on (job) group_left () max by (job) (increase(sierradb_events_total[5m]))
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "the group {{ $labels.group }} is {{ $value }} events behind"
          description: "That is more than came in five minutes. Its members are too slow or too few; ESUBS GROUPS lists them."

      - alert: SierraDBGroupWithoutMembers
        expr: max by (job, group) (sierradb_group_members) == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "nobody works for the group {{ $labels.group }}"
          description: "Start its workers. If it is not needed any more: EGROUP {{ $labels.group }} DELETE."

      - alert: SierraDBGroupMemberHangs
        expr: max by (job, group, member) (sierradb_group_member_hang_seconds)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of the group {{ $labels.group }} has acknowledged nothing for {{ $value | humanizeDuration }}"
          description: "It keeps its events, as it is alone or still sends commands. Restart it."

      - alert: SierraDBGroupMemberTimedOut
        expr: time() - max by (job, group, member) (sierradb_group_member_timeout_timestamp_seconds) < 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of the group {{ $labels.group }} was silent and has lost its events"
          description: "Other members do them. It hangs, or its work takes longer than group.member_timeout_ms and it sends no PING."

      - alert: SierraDBGroupStreamsSetAside
        expr: max by (job, group) (sierradb_group_set_aside_streams) > 0
        labels: {severity: warning}
        annotations:
          summary: "the group {{ $labels.group }} has set {{ $value }} streams aside"
          description: "ESUBS GROUPS names the events that its members have ended with. Correct the workers, then: EGROUP {{ $labels.group }} RETRY."

      - alert: SierraDBWorkersEntriesSetAside
        expr: max by (job, stream, group) (sierradb_workers_set_aside_entries) > 0
        labels: {severity: warning}
        annotations:
          summary: "the group {{ $labels.group }} of the stream {{ $labels.stream }} has set {{ $value }} entries aside"
          description: "ESUBS WORKERS names them. Correct the workers, then give the entries out again on the console."

      - alert: SierraDBGroupPartitionsUnreadable
        expr: max by (job, group) (sierradb_group_unreadable_partitions) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "no member of the group {{ $labels.group }} can read {{ $value }} of its partitions"
          description: "Their events wait. ESUBS GROUPS names the partitions, and the log of the member's node says why."

      - alert: SierraDBCertificateEnds
        expr: sierradb_tls_certificate_end_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "the certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "Put a new one in its place; the server reads it by itself."

      - alert: SierraDBCertificateBad
        expr: sierradb_tls_certificate_current == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} goes on with an old certificate"
          description: "The one in the files is no good. The log says why."

      - alert: SierraDBPauses
        expr: sum by (job, instance) (rate(jvm_gc_collection_seconds_sum{job="sierradb", gc!~".*Cycles"}[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stands still for {{ $value | humanizePercentage }} of the time"
          description: "The heap is too small (SIERRA_HEAP)."
