# promtool test rules sierradb.rules.test.yml
rule_files: [sierradb.rules.yml]
evaluation_interval: 1m

tests:
  - name: a healthy cluster is left alone
    interval: 1m
    input_series:
      - {series: 'up{job="sierradb", instance="a"}', values: "1x90"}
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

  - name: a clock is an hour wrong, and appends wait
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
              summary: "clocks of the nodes differ by 1h 0m 0s"
              description: "Events get wrong times. `sierradb cluster status` names the node; see why its machine does not set its clock by the network."
      - eval_time: 20m
        alertname: SierraDBSlowAppends
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "one of 100 appends at a takes 1.9s or longer"
              description: "Look at the syncs of all nodes, at the network between them, and at SLOWLOG."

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
              summary: "b does not answer"
              description: "Clients of this node have to connect to another one. Its log says why it has stopped."
      - eval_time: 20m
        alertname: SierraDBNodeMissing
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, node: "1"}
            exp_annotations:
              summary: "node 1 is not heard by all others"
              description: "Of three copies one may be lost. Bring the node back before another one goes. If it runs, `sierradb cluster status` says what does not fit."
      - eval_time: 30m
        alertname: SierraDBDiskFillsUp
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "the disk of a is nearly full, or will be within a day"
              description: "Appends are refused when about 32 MB are left. Nothing is lost, and they go on when there is room."

  - name: a disk is unmounted
    interval: 1m
    input_series:
      - {series: 'up{job="sierradb", instance="a"}', values: "1x20"}
      - {series: 'up{job="sierradb", instance="b"}', values: "1x20"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="a"}', values: "80x20"}
      - {series: 'sierradb_disk_free_bytes{job="sierradb", instance="b"}', values: "80x5 stale"}
    alert_rule_test:
      - {eval_time: 5m, alertname: SierraDBDiskGone}
      - eval_time: 10m
        alertname: SierraDBDiskGone
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, instance: b}
            exp_annotations:
              summary: "the data directory of b is gone"
              description: "It was deleted or unmounted, and no appends are taken. Bring it back before the server is started again."

  - name: a disk is set back to an old copy
    interval: 1m
    input_series:
      - {series: 'sierradb_cluster_conflict_first_sequence{job="sierradb", instance="b", partition="14"}', values: "2x10"}
    alert_rule_test:
      - eval_time: 5m
        alertname: SierraDBConflict
        exp_alerts:
          - exp_labels: {severity: critical, job: sierradb, instance: b, partition: "14"}
            exp_annotations:
              summary: "only b has the events of partition 14 from 2 on"
              description: "A disk was set back to an old copy. See An old copy of a disk in docs/damage.md."

  - name: one node was backed up, and then no more
    interval: 1m
    input_series:
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="a"}', values: "3600x1700"}
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="b"}', values: "0x1700"}
    alert_rule_test:
      - {eval_time: 26h, alertname: SierraDBBackupOld}
      - {eval_time: 28h, alertname: SierraDBNoBackup}
      - eval_time: 28h
        alertname: SierraDBBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb}
            exp_annotations:
              summary: "the last good backup is 1d 3h 0m 0s old"
              description: "Backups do not run, fail, or find damage. Run `sierradb backup` by hand and read what it says."

  - name: there has never been a backup
    interval: 1m
    input_series:
      - {series: 'sierradb_last_backup_timestamp_seconds{job="sierradb", instance="a"}', values: "0x1700"}
    alert_rule_test:
      - {eval_time: 25h, alertname: SierraDBNoBackup}
      - {eval_time: 28h, alertname: SierraDBBackupOld}
      - eval_time: 28h
        alertname: SierraDBNoBackup
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb}
            exp_annotations:
              summary: "no node knows of a backup"
              description: "See Backups in docs/operations.md."

  - name: erasures wait as long as they should, and then longer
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
              summary: "3 erasures wait for a, which cannot go on with them"
              description: "What was erased is still in its files. EERASED says why in waits_for."
      - eval_time: 140m
        alertname: SierraDBErasuresLate
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, instance: a}
            exp_annotations:
              summary: "3 erasures wait for a, an hour longer than erase.delay_ms"
              description: "What was erased is still in its files. EERASED tells how many segments are left."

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
              summary: "the clock of a has jumped by more than a day, or the node was off for so long"
              description: "Rules by days wait, and the disk fills. Check the clock, then: ERETAIN CLOCK with the date of today."

  - name: the archive is away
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
              summary: "the archive of a is away, hangs or takes no more"
              description: "Old events may not be readable, and the disk fills. INFO persistence says why in archive_last_error."

  - name: a group has set streams aside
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
              summary: "the group mails has set 2 streams aside"
              description: "ESUBS GROUPS names the events that its members have ended with. Correct the workers, then: EGROUP mails RETRY."

  - name: one group keeps up with a busy store, and one has no workers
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
              summary: "the group mails is 900000 events behind"
              description: "That is more than came in five minutes. Its members are too slow or too few; ESUBS GROUPS lists them."
      - eval_time: 30m
        alertname: SierraDBGroupWithoutMembers
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "nobody works for the group mails"
              description: "Start its workers. If it is not needed any more: EGROUP mails DELETE."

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
              summary: "m-1 of the group mails has acknowledged nothing for 10m 0s"
              description: "It keeps its events, as it is alone or still sends commands. Restart it."
      - eval_time: 9m
        alertname: SierraDBGroupMemberTimedOut
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails, member: m-2}
            exp_annotations:
              summary: "m-2 of the group mails was silent and has lost its events"
              description: "Other members do them. It hangs, or its work takes longer than group.member_timeout_ms and it sends no PING."
      - {eval_time: 70m, alertname: SierraDBGroupMemberTimedOut}
      - eval_time: 9m
        alertname: SierraDBGroupPartitionsUnreadable
        exp_alerts:
          - exp_labels: {severity: warning, job: sierradb, group: mails}
            exp_annotations:
              summary: "no member of the group mails can read 1 of its partitions"
              description: "Their events wait. ESUBS GROUPS names the partitions, and the log of the member's node says why."
