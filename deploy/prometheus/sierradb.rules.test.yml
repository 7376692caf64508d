# promtool test rules sierradb.rules.test.yml
rule_files: [sierradb.rules.yml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster fires no alerts
    interval: 1m
    input_series:
      - {series: 'up{job="sierradb", instance="a"}', values: "1x90"}
      - {series: 'sierradb_build_info{job="sierradb", instance="a"}', values: "1x90"}
      - {series: 'sierradb_bucket_writable{job="sierradb", instance="a", bucket="0"}', values: "1x90"}
      - {series: 'sierradb_partitions{job="sierradb", instance="a", state="ok"}', values: "32x90"}
      - {series: 'sierradb_partitions{job="sierradb", instance="a", state="failed"}', values: "0x90"}
      - {series: 'sierradb_cluster_partitions_without_leader{job="sierradb", instance="a"}', values: "0x90"}
      - {series: 'sierradb_cluster_leader_changes_total{job="sierradb", instance="a"}', values: "0+1x90"}
      - {series: 'sierradb_cluster_lag_entries{job="sierradb", instance="a"}', values: "0 50000 0x88"}
      - {series: 'sierradb_cluster_clock_ahead_seconds{job="sierradb", instance="a", node="1"}', values: "0.002 -30 0.001x88"}
      - {series: 'sierradb_command_duration_seconds_bucket{job="sierradb", instance="a", command="eappend", le="0.016777"}', values: "0+995x90"}
      - {series: 'sierradb_command_duration_seconds_bucket{job="sierradb", instance="a", command="eappend", le="+Inf"}', values: "0+1000x90"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="a"}', values: "80x90"}
      - {series: 'sierradb_disk_size_bytes{job="sierradb", instance="a"}', values: "100x90"}
    alert_rule_test:
      - {eval_time: 80m, alertname: SierraDBDown}
      - {eval_time: 80m, alertname: SierraDBNotWritable}
      - {eval_time: 80m, alertname: SierraDBPartitionsFailed}
      - {eval_time: 80m, alertname: SierraDBNoLeader}
      - {eval_time: 80m, alertname: SierraDBLeadersChange}
      - {eval_time: 80m, alertname: SierraDBLag}
      - {eval_time: 80m, alertname: SierraDBClocks}
      - {eval_time: 80m, alertname: SierraDBSlowAppends}
      - {eval_time: 80m, alertname: SierraDBDiskFillsUp}
      - {eval_time: 80m, alertname: SierraDBDiskGone}

  - name: a clock is an hour wrong, and appends are slow
    interval: 1m
    input_series:
      - {series: 'sierradb_cluster_clock_ahead_seconds{job="sierradb", instance="a", node="0"}', values: "0x30"}
      - {series: 'sierradb_cluster_clock_ahead_seconds{job="sierradb", instance="a", node="1"}', values: "-3600x30"}
      - {series: 'sierradb_cluster_clock_ahead_seconds{job="sierradb", instance="b", node="0"}', values: "3600x30"}
      - {series: 'sierradb_command_duration_seconds_bucket{job="sierradb", instance="a", command="eappend", le="1"}', values: "0+900x30"}
      - {series: 'sierradb_command_duration_seconds_bucket{job="sierradb", instance="a", command="eappend", le="2"}', values: "0+1000x30"}
      - {series: 'sierradb_command_duration_seconds_bucket{job="sierradb", instance="a", command="eappend", le="+Inf"}', values: "0+1000x30"}
    alert_rule_test:
      - eval_time: 20m
        alertname: SierraDBClocks
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb}
            exp_annotations:
              summary: "Node clocks differ by 1h 0m 0s"
              description: "Events get wrong timestamps. Run `sierradb cluster status` to find the node, and check its time synchronization (NTP)."
      - eval_time: 20m
        alertname: SierraDBSlowAppends
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "The p99 append latency on a is 1.9s"
              description: "Check the fsync latency of all nodes, the network between them, and SLOWLOG."

  - name: a node dies, and a disk fills up
    interval: 1m
    input_series:
      - {series: 'up{job="sierradb", instance="b"}', values: "1x9 0x30"}
      - {series: 'sierradb_cluster_node_up{job="sierradb", instance="a", node="1"}', values: "1x9 0x30"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="a"}', values: "39-0.1x60"}
      - {series: 'sierradb_disk_size_bytes{job="sierradb", instance="a"}', values: "100x60"}
    alert_rule_test:
      - {eval_time: 10m, alertname: SierraDBDown}
      - eval_time: 12m
        alertname: SierraDBDown
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, instance: b}
            exp_annotations:
              summary: "b is down"
              description: "Clients of this node must connect to another node. Check its log for the cause."
      - eval_time: 20m
        alertname: SierraDBNodeMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, node: "1"}
            exp_annotations:
              summary: "Node 1 is unreachable from at least one other node"
              description: "Three replicas tolerate only one failure, so bring the node back soon. If it is running, `sierradb cluster status` shows why it cannot join."
      - eval_time: 30m
        alertname: SierraDBDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "The disk of a is nearly full, or will be full within a day"
              description: "The server rejects appends when about 32 MB are left. No data is lost, and appends resume when you free space."

  - name: a disk is unmounted
    interval: 1m
    input_series:
      - {series: 'up{job="sierradb", instance="a"}', values: "1x20"}
      - {series: 'sierradb_build_info{job="sierradb", instance="a"}', values: "1x20"}
      - {series: 'up{job="sierradb", instance="b"}', values: "1x20"}
      - {series: 'sierradb_build_info{job="sierradb", instance="b"}', values: "1x20"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="a"}', values: "80x20"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="b"}', values: "80x5 stale"}
    alert_rule_test:
      - {eval_time: 5m, alertname: SierraDBDiskGone}
      - eval_time: 10m
        alertname: SierraDBDiskGone
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, instance: b}
            exp_annotations:
              summary: "The data directory of b is missing"
              description: "The directory was deleted or unmounted, and the server rejects appends. Bring the directory back before you restart the server."

  - name: a disk is rolled back to an old copy
    interval: 1m
    input_series:
      - {series: 'sierradb_cluster_conflict_first_sequence{job="sierradb", instance="b", partition="14"}', values: "2x10"}
    alert_rule_test:
      - eval_time: 5m
        alertname: SierraDBConflict
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, instance: b, partition: "14"}
            exp_annotations:
              summary: "Only b has the events of partition 14 from sequence 2"
              description: "A disk was rolled back to an old copy, or only some nodes accepted a loss. See Node restored from a disk snapshot in docs/operate/data-loss.md."

  - name: backups of a node stop
    interval: 1m
    input_series:
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="a"}', values: "3600x1700"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="b"}', values: "0x1700"}
    alert_rule_test:
      - {eval_time: 26h, alertname: SierraDBBackupOld}
      - {eval_time: 26h, alertname: SierraDBRecoveryPointOld}
      - {eval_time: 28h, alertname: SierraDBNoBackup}
      - eval_time: 28h
        alertname: SierraDBBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb}
            exp_annotations:
              summary: "The last successful backup is 1d 3h 0m 0s old"
              description: "Backups are not running, are failing, or have found corruption. Run `sierradb backup` manually and check its output."

  - name: a standby fails, loses its machine, or has never succeeded
    interval: 1m
    input_series:
      - {series: 'sierradb_standby_last_success_timestamp_seconds{instance="healthy"}', values: "0+60x130"}
      - {series: 'sierradb_standby_last_success_timestamp_seconds{instance="failing"}', values: "0+60x60 3600x70"}
      - {series: 'sierradb_standby_last_success_timestamp_seconds{instance="down"}', values: "0+60x60 stale"}
      - {series: 'kube_cronjob_created{instance="healthy-job", cronjob="sierradb-standby"}', values: "0x130"}
      - {series: 'kube_cronjob_status_last_successful_time{instance="healthy-job", cronjob="sierradb-standby"}', values: "0+60x130"}
      - {series: 'kube_cronjob_created{instance="new-job", cronjob="sierradb-standby"}', values: "3600x130"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname="SierraDBStandbyOld"})
        eval_time: 110m
        exp_samples: []
      - expr: count by (instance) (ALERTS{alertstate="firing", alertname="SierraDBStandbyOld"})
        eval_time: 130m
        exp_samples:
          - {labels: '{instance="failing"}', value: 1}
          - {labels: '{instance="down"}', value: 1}
          - {labels: '{instance="new-job"}', value: 1}

  - name: the states after a restore and a takeover
    interval: 1m
    input_series:
      - {series: 'sierradb_restore_awaits_replicas{instance="brief"}', values: "1x5 0x70"}
      - {series: 'sierradb_restore_awaits_replicas{instance="new"}', values: "1x75"}
      - {series: 'sierradb_restore_holds_deadlines{instance="brief"}', values: "1x30 0x45"}
      - {series: 'sierradb_restore_holds_deadlines{instance="new"}', values: "1x75"}
      - {series: 'sierradb_sealed{instance="new"}', values: "0x75"}
      - {series: 'sierradb_sealed{instance="old"}', values: "0x5 1x70"}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"SierraDB(Restore.*|Sealed)"})
        eval_time: 5m
        exp_samples: []
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"SierraDB(Restore.*|Sealed)"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="SierraDBRestoreAwaitsReplicas", instance="new"}', value: 1}
          - {labels: '{alertname="SierraDBRestoreHoldsDeadlines", instance="new"}', value: 1}
          - {labels: '{alertname="SierraDBSealed", instance="old"}', value: 1}

  - name: a standby follows a target that receives no backups
    interval: 1m
    input_series:
      - {series: 'sierradb_standby_last_success_timestamp_seconds{instance="a"}', values: "0+60x60"}
      - {series: 'sierradb_standby_recovery_point_timestamp_seconds{instance="a"}', values: "-91800x60"}
    alert_rule_test:
      - {eval_time: 20m, alertname: SierraDBStandbyRecoveryPointOld}
      - eval_time: 1h
        alertname: SierraDBStandbyRecoveryPointOld
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: "The newest recovery point in the target of the standby on a is 1d 2h 30m 0s old"
              description: "Unless the store is idle, its backup has stopped or writes to another target."

  - name: a continuous backup stops
    interval: 1m
    input_series:
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", instance="a", kind="continuous"}', values: "0+60x60 3600x120"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="b"}', values: "0x180"}
    alert_rule_test:
      - {eval_time: 64m, alertname: SierraDBRecoveryPointOld}
      - eval_time: 3h
        alertname: SierraDBRecoveryPointOld
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, kind: continuous}
            exp_annotations:
              summary: "The recovery point of the continuous backup is 2h 0m 0s old"
              description: "Newer events are not backed up. Check the output of `sierradb backup --follow`. If you no longer make this backup, run ECUT RETIRE continuous."

  - name: neither another kind, another cluster nor a lost disk hides a stopped backup
    interval: 1m
    input_series:
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a", kind="continuous"}', values: "0+60x50"}
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a", kind="dir"}', values: "-93000x10 stale"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a"}', values: "0+60x50"}
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="y", instance="a", kind="continuous"}', values: "1x10 stale"}
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="y", instance="a", kind="dir"}', values: "0+60x50"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", cluster="y", instance="a"}', values: "0+60x50"}
      - {series: 'sierradb_backup_retired_timestamp_seconds{job="sierradb", cluster="x", instance="a", kind="dir"}', values: "_x40 2400x10"}
    promql_expr_test:
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBBackupOld"})
        eval_time: 20m
        exp_samples: []
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBBackupOld"})
        eval_time: 35m
        exp_samples:
          - {labels: '{cluster="x", kind="dir"}', value: 1}
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 35m
        exp_samples:
          - {labels: '{cluster="y", kind="continuous"}', value: 1}
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBBackupOld"})
        eval_time: 45m
        exp_samples: []

  - name: a backup is retired on another node, resumes, and stops again
    interval: 1m
    input_series:
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a", kind="continuous"}', values: "1x29 1800x20"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a"}', values: "1x29 1800x20"}
      - {series: 'sierradb_backup_retired_timestamp_seconds{job="sierradb", cluster="x", instance="b", kind="continuous"}', values: "_x10 600x2 stale"}
      - {series: 'sierradb_backup_retired_timestamp_seconds{job="sierradb", cluster="x", instance="wrong-clock", kind="continuous"}', values: "99999x50"}
    promql_expr_test:
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 9m
        exp_samples:
          - {labels: '{cluster="x", kind="continuous"}', value: 1}
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 25m
        exp_samples: []
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 34m
        exp_samples: []
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 40m
        exp_samples:
          - {labels: '{cluster="x", kind="continuous"}', value: 1}

  - name: a continuous backup has a long interval
    interval: 1m
    input_series:
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", cluster="x", instance="a", kind="continuous"}', values: "1x30"}
      - {series: 'sierradb_backup_interval_seconds{job="sierradb", cluster="x", instance="a"}', values: "1200x30"}
    promql_expr_test:
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 24m
        exp_samples: []
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 27m
        exp_samples:
          - {labels: '{cluster="x", kind="continuous"}', value: 1}

  - name: two single servers share their labels, unlike the nodes of one cluster
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="sierradb", cluster="x", instance="a"}', values: "1x20"}
      - {series: 'sierradb_build_info{job="sierradb", cluster="x", instance="b"}', values: "1x20"}
      - {series: 'sierradb_build_info{job="sierradb", cluster="y", instance="a"}', values: "1x20"}
      - {series: 'sierradb_build_info{job="sierradb", cluster="y", instance="b"}', values: "1x20"}
      - {series: 'sierradb_cluster_node_up{job="sierradb", cluster="y", instance="a", node="0"}', values: "1x20"}
      - {series: 'sierradb_cluster_node_up{job="sierradb", cluster="y", instance="a", node="1"}', values: "1x20"}
    promql_expr_test:
      - expr: count by (cluster, kind) (ALERTS{alertstate="firing", alertname="SierraDBClustersShareLabels"})
        eval_time: 20m
        exp_samples:
          - {labels: '{cluster="x"}', value: 1}

  - name: a restored store has never been backed up
    interval: 1m
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertstate="firing", alertname="SierraDBRecoveryPointOld"})
        eval_time: 28h
        exp_samples:
          - {labels: '{job="sierradb"}', value: 1}
    input_series:
      - {series: 'sierradb_backup_timestamp_seconds{job="sierradb", instance="lost", kind="continuous"}', values: "1 stale"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="a"}', values: "0x1700"}
    alert_rule_test:
      - {eval_time: 25h, alertname: SierraDBNoBackup}
      - {eval_time: 28h, alertname: SierraDBBackupOld}
      - eval_time: 28h
        alertname: SierraDBNoBackup
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb}
            exp_annotations:
              summary: "No node has recorded a backup"
              description: "Schedule backups. See docs/operate/backup.md."

  - name: erasures become blocked and late
    interval: 1m
    input_series:
      - {series: 'sierradb_erasures_waiting{job="sierradb", instance="a"}', values: "3x200"}
      - {series: 'sierradb_erasures_oldest_age_seconds{job="sierradb", instance="a"}', values: "0+60x200"}
      - {series: 'sierradb_erase_delay_seconds{job="sierradb", instance="a"}', values: "3600x200"}
      - {series: 'sierradb_erasures_blocked{job="sierradb", instance="a"}', values: "0x60 1x139"}
    alert_rule_test:
      - {eval_time: 60m, alertname: SierraDBErasuresBlocked}
      - {eval_time: 120m, alertname: SierraDBErasuresLate}
      - eval_time: 80m
        alertname: SierraDBErasuresBlocked
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "3 erasures are blocked on a"
              description: "The erased data is still in the files of this node. The field waits_for of EERASED gives the reason."
      - eval_time: 140m
        alertname: SierraDBErasuresLate
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "3 erasures are pending on a, and the oldest is over an hour late"
              description: "The erased data is still in the files of this node. EERASED shows how many segments await compaction."

  - name: a clock has jumped
    interval: 1m
    input_series:
      - {series: 'sierradb_retention_clock_in_doubt{job="sierradb", instance="a"}', values: "0x10 1x30"}
    alert_rule_test:
      - {eval_time: 20m, alertname: SierraDBClockInDoubt}
      - eval_time: 30m
        alertname: SierraDBClockInDoubt
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "The clock of a jumped by more than a day, or the node was down that long"
              description: "Time-based retention is paused, so the disk may fill up. Check the clock, then run ERETAIN CLOCK with the current UTC date."

  - name: cold storage is unavailable
    interval: 1m
    input_series:
      - {series: 'sierradb_archive_failing{job="sierradb", instance="a"}', values: "0x10 1x30"}
    alert_rule_test:
      - {eval_time: 10m, alertname: SierraDBArchiveFailing}
      - eval_time: 11m
        alertname: SierraDBArchiveFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "The cold storage of a is failing"
              description: "Old events may be unreadable, and the local disk may fill up. Check archive_last_error in INFO persistence."

  - name: a group has parked streams
    interval: 1m
    input_series:
      - {series: 'sierradb_group_set_aside_streams{job="sierradb", instance="a", group="mails"}', values: "0x4 2x5"}
    alert_rule_test:
      - {eval_time: 3m, alertname: SierraDBGroupStreamsSetAside}
      - eval_time: 6m
        alertname: SierraDBGroupStreamsSetAside
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails has parked 2 streams"
              description: "ESUBS GROUPS lists the poison messages. Fix the consumers, then run EGROUP mails RETRY."

  - name: one group rejects an event forever, and one recovers from an outage of ten minutes
    interval: 1m
    input_series:
      - {series: 'sierradb_group_delayed_streams{job="sierradb", instance="a", group="mails"}', values: "1x7 0 1x10"}
      - {series: 'sierradb_group_delayed_streams{job="sierradb", instance="a", group="billing"}', values: "90x10 0x8"}
    alert_rule_test:
      - {eval_time: 14m, alertname: SierraDBGroupStreamsDelayed}
      - eval_time: 16m
        alertname: SierraDBGroupStreamsDelayed
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails has had delayed streams for 15 minutes"
              description: "The members keep rejecting events, and the later events of these streams wait. ESUBS GROUPS lists the events."

  - name: one group finishes a redelivery, and one does not
    interval: 1m
    input_series:
      - {series: 'sierradb_group_retrying_streams{job="sierradb", instance="a", group="mails"}', values: "50x18"}
      - {series: 'sierradb_group_retrying_streams{job="sierradb", instance="a", group="billing"}', values: "50-5x10 0x8"}
    alert_rule_test:
      - {eval_time: 14m, alertname: SierraDBGroupRetriesPending}
      - eval_time: 16m
        alertname: SierraDBGroupRetriesPending
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails has had streams to redeliver for 15 minutes"
              description: "The members are missing, stalled or too slow. ESUBS GROUPS shows the members and the lag."

  - name: one group keeps up with a busy store, and one has no members
    interval: 1m
    input_series:
      - {series: 'sierradb_events_total{job="sierradb", instance="a"}', values: "0+60000x40"}
      - {series: 'sierradb_group_lag_events{job="sierradb", instance="a", group="busy"}', values: "20000x40"}
      - {series: 'sierradb_group_members{job="sierradb", instance="a", group="busy"}', values: "2x40"}
      - {series: 'sierradb_group_lag_events{job="sierradb", instance="a", group="mails"}', values: "0+30000x40"}
      - {series: 'sierradb_group_members{job="sierradb", instance="a", group="mails"}', values: "0x40"}
    alert_rule_test:
      - eval_time: 30m
        alertname: SierraDBGroupBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails lags by 900000 events"
              description: "The lag exceeds five minutes of appends. The members are too slow or too few, or events wait in delayed streams. ESUBS GROUPS lists both."
      - eval_time: 30m
        alertname: SierraDBGroupWithoutMembers
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails has no members"
              description: "Start its consumers. If you no longer need the group, run EGROUP mails DELETE."

  - name: members hang, time out and cannot read
    interval: 1m
    input_series:
      - {series: 'sierradb_group_member_hang_seconds{job="sierradb", instance="a", group="mails", member="m-1"}', values: "60+60x90"}
      - {series: 'sierradb_group_member_timeout_timestamp_seconds{job="sierradb", instance="a", group="mails", member="m-2"}', values: "60x90"}
      - {series: 'sierradb_group_unreadable_partitions{job="sierradb", instance="a", group="mails"}', values: "1x90"}
    alert_rule_test:
      - {eval_time: 4m, alertname: SierraDBGroupMemberHangs}
      - eval_time: 9m
        alertname: SierraDBGroupMemberHangs
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails, member: m-1}
            exp_annotations:
              summary: "Member m-1 of consumer group mails has acknowledged nothing for 10m 0s"
              description: "The member keeps its events because it is the only member or still sends commands. Restart it, or lower its COUNT if a page normally takes this long."
      - eval_time: 9m
        alertname: SierraDBGroupMemberTimedOut
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails, member: m-2}
            exp_annotations:
              summary: "Member m-2 of consumer group mails timed out"
              description: "Its events were reassigned to other members. The member is stalled, or works for longer than group.member_timeout_ms without sending PING."
      - {eval_time: 70m, alertname: SierraDBGroupMemberTimedOut}
      - eval_time: 9m
        alertname: SierraDBGroupPartitionsUnreadable
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "Consumer group mails cannot read 1 of its partitions"
              description: "Events in these partitions are not delivered. ESUBS GROUPS lists the partitions. Check the logs of the nodes that the members use."

  - name: deadlines are overdue and a feed consumer lags
    interval: 1m
    input_series:
      - {series: 'sierradb_deadlines_overdue_seconds{job="sierradb", instance="a"}', values: "0+60x20"}
      - {series: 'sierradb_poller_lag_events{job="sierradb", instance="a", name="slow"}', values: "20000x20"}
      - {series: 'sierradb_poller_lag_events{job="sierradb", instance="a", name="moved"}', values: "20000x20"}
      - {series: 'sierradb_poller_lag_events{job="sierradb", instance="b", name="moved"}', values: "0x20"}
    alert_rule_test:
      - {eval_time: 4m, alertname: SierraDBDeadlinesOverdue}
      - eval_time: 10m
        alertname: SierraDBDeadlinesOverdue
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "A deadline on a is overdue by 10m 0s"
              description: "Check deadlines.enabled, the free disk space and sierradb_deadlines_clock_lag_seconds."
      - eval_time: 16m
        alertname: SierraDBFeedConsumerBehind
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, name: slow}
            exp_annotations:
              summary: "EFEED consumer slow lags by 20000 events"
              description: "The consumer is too slow or has stopped polling. ESUBS shows its idle time."

  - interval: 1m
    input_series:
      - {series: 'sierradb_poller_idle_seconds{job="sierradb", instance="a", name="gone"}', values: "0+60x9 stale"}
      - {series: 'sierradb_poller_idle_seconds{job="sierradb", instance="a", name="moved"}', values: "0+60x9 stale"}
      - {series: 'sierradb_poller_idle_seconds{job="sierradb", instance="b", name="moved"}', values: "0x60"}
      - {series: 'sierradb_poller_idle_seconds{job="sierradb", instance="a", group="g", name="pod"}', values: "0 stale"}
    alert_rule_test:
      - {eval_time: 8m, alertname: SierraDBFeedConsumerMissing}
      - eval_time: 50m
        alertname: SierraDBFeedConsumerMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, name: gone}
            exp_annotations:
              summary: "EFEED consumer gone has stopped polling"
              description: "Restart the consumer. If you removed it on purpose, this alert ends after a day."

  - name: all pods are deleted
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x39 stale"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBVanished"}', value: 1}

  - name: one of two clusters with the same job name is deleted
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a", namespace="x"}', values: "1x39 stale"}
      - {series: 'sierradb_build_info{job="shop", instance="b", namespace="y"}', values: "1x80"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBVanished"}', value: 1}

  - name: a node and another program of the same job are down
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x39 stale"}
      - {series: 'up{job="shop", instance="a"}', values: "1x39 0x40"}
      - {series: 'sierradb_disk_free_bytes{job="shop", instance="a"}', values: "1x39 stale"}
      - {series: 'sierradb_build_info{job="shop", instance="b"}', values: "1x80"}
      - {series: 'sierradb_cluster_node_up{job="shop", instance="b", node="0"}', values: "1x80"}
      - {series: 'sierradb_cluster_node_up{job="shop", instance="b", node="1"}', values: "1x80"}
      - {series: 'up{job="shop", instance="other"}', values: "1x39 0x40"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBDown"}', value: 1}

  - name: the heap is too small for ZGC
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'jvm_gc_collection_seconds_sum{job="shop", instance="a", gc="ZGC Major Cycles"}', values: "0+3x39 120+57x40"}
      - {series: 'jvm_gc_collection_seconds_sum{job="shop", instance="other", gc="ZGC Major Cycles"}', values: "0x39 0+57x40"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBHeapTooSmall"}', value: 1}

  - name: the heap is too small for G1
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'jvm_gc_collection_seconds_sum{job="shop", instance="a", gc="G1 Old Generation"}', values: "0x39 0+57x40"}
      - {series: 'jvm_gc_collection_seconds_sum{job="shop", instance="other", gc="G1 Old Generation"}', values: "0x39 0+57x40"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBPauses"}', value: 1}

  - name: replication fails
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'sierradb_cluster_partitions_without_leader{job="shop", instance="a"}', values: "0x39 1x40"}
      - {series: 'sierradb_cluster_partitions_with_few_copies{job="shop", instance="a"}', values: "0x39 1x40"}
      - {series: 'sierradb_cluster_lag_entries{job="shop", instance="a"}', values: "9x39 20000x40"}
      - {series: 'sierradb_cluster_leader_changes_total{job="shop", instance="a"}', values: "0x39 0+57x40"}
      - {series: 'sierradb_partitions{job="shop", instance="a", state="ok"}', values: "32x80"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBNoLeader"}', value: 1}
          - {labels: '{alertname="SierraDBFewCopies"}', value: 1}
          - {labels: '{alertname="SierraDBLag"}', value: 1}
          - {labels: '{alertname="SierraDBLeadersChange"}', value: 1}

  - name: a disk fails
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'sierradb_bucket_writable{job="shop", instance="a", bucket="0"}', values: "1x39 0x40"}
      - {series: 'sierradb_partitions{job="shop", instance="a", state="failed"}', values: "0x39 1x40"}
      - {series: 'sierradb_scrub_findings_total{job="shop", instance="a"}', values: "0x39 1x40"}
      - {series: 'sierradb_index_failing{job="shop", instance="a"}', values: "0x39 1x40"}
      - {series: 'sierradb_index_merges_lag{job="shop", instance="a"}', values: "0x39 1x40"}
      - {series: 'sierradb_sync_duration_seconds_bucket{job="shop", instance="a", le="0.1"}', values: "0+9x39 351x40"}
      - {series: 'sierradb_sync_duration_seconds_bucket{job="shop", instance="a", le="1"}', values: "0+9x80"}
      - {series: 'sierradb_sync_duration_seconds_bucket{job="shop", instance="a", le="+Inf"}', values: "0+9x80"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBNotWritable"}', value: 1}
          - {labels: '{alertname="SierraDBPartitionsFailed"}', value: 1}
          - {labels: '{alertname="SierraDBDamageFound"}', value: 1}
          - {labels: '{alertname="SierraDBIndexes"}', value: 1}
          - {labels: '{alertname="SierraDBMergesLag"}', value: 1}
          - {labels: '{alertname="SierraDBSlowSyncs"}', value: 1}

  - name: a single server and node b stay corrupt, and node c heals between two scrapes
    interval: 1m
    input_series:
      - {series: 'sierradb_partitions{job="single", instance="a", state="failed"}', values: "0 1x20"}
      - {series: 'sierradb_partitions{job="shop", instance="b", state="failed"}', values: "0 1x20"}
      - {series: 'sierradb_cluster_node_index{job="shop", instance="b"}', values: "0x21"}
      - {series: 'sierradb_healing_problems{job="shop", instance="b"}', values: "0 1x20"}
      - {series: 'sierradb_healed_segments_total{job="shop", instance="c"}', values: "0 1x20"}
    promql_expr_test:
      - eval_time: 1m
        expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBPartitionsFailed", instance="a"}', value: 1}
          - {labels: '{alertname="SierraDBDamageFound", instance="b"}', value: 1}
          - {labels: '{alertname="SierraDBDamageFound", instance="c"}', value: 1}
      - eval_time: 15m
        expr: count(ALERTS{alertname="SierraDBPartitionsFailed", alertstate="firing", instance="b"})
        exp_samples: []
      - eval_time: 16m
        expr: count(ALERTS{alertname="SierraDBPartitionsFailed", alertstate="firing", instance="b"})
        exp_samples:
          - {labels: '{}', value: 1}

  - name: a copy starts late, and then fills the disk
    interval: 1m
    input_series:
      - {series: 'sierradb_cluster_copy_blocked{job="shop", instance="a", reason="no_progress"}', values: "1x2 0x37"}
      - {series: 'sierradb_cluster_copy_blocked{job="shop", instance="a", reason="disk_full"}', values: "0x9 1x19 0x10"}
    alert_rule_test:
      - {eval_time: 2m, alertname: SierraDBCopyBlocked, exp_alerts: []}
      - eval_time: 16m
        alertname: SierraDBCopyBlocked
        exp_alerts:
          - exp_labels: {severity: warning, job: shop, instance: a, reason: disk_full}
            exp_annotations:
              summary: "a cannot finish copying its partitions: disk_full"
              description: "Run `sierradb cluster status` for the cause and the remedy. The copy resumes automatically."
      - {eval_time: 31m, alertname: SierraDBCopyBlocked, exp_alerts: []}

  - name: clients overload a node, and workers fail
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'sierradb_error_replies_total{job="shop", instance="a", code="MAILBOXFULL"}', values: "0x39 0+57x40"}
      - {series: 'sierradb_connections_refused_total{job="shop", instance="a"}', values: "0x39 0+57x40"}
      - {series: 'sierradb_client_memory_bytes{job="shop", instance="a"}', values: "50x39 95x40"}
      - {series: 'sierradb_client_memory_limit_bytes{job="shop", instance="a"}', values: "100x80"}
      - {series: 'sierradb_workers_set_aside_entries{job="shop", instance="a", stream="jobs", group="mails"}', values: "0x39 1x40"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBOverloaded"}', value: 1}
          - {labels: '{alertname="SierraDBConnectionsRefused"}', value: 1}
          - {labels: '{alertname="SierraDBClientMemory"}', value: 1}
          - {labels: '{alertname="SierraDBWorkersEntriesSetAside"}', value: 1}

  - name: a certificate expires soon, and its replacement is invalid
    interval: 1m
    input_series:
      - {series: 'sierradb_build_info{job="shop", instance="a"}', values: "1x80"}
      - {series: 'sierradb_tls_certificate_end_timestamp_seconds{job="shop", instance="a"}', values: "1213200x80"}
      - {series: 'sierradb_tls_certificate_current{job="shop", instance="a"}', values: "1x39 0x40"}
    promql_expr_test:
      - eval_time: 39m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples: []
      - eval_time: 80m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="SierraDBCertificateEnds"}', value: 1}
          - {labels: '{alertname="SierraDBCertificateBad"}', value: 1}
