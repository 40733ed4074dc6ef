# Prometheus alert rules for ConcordKV. The name of the scrape job must contain "concord": etcd and other gRPC services
# export some of the same metrics.
groups:
  - name: concordkv
    rules:
      - alert: ConcordMemberDown
        expr: up{job=~".*concord.*"} == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "Member {{ $labels.instance }} does not answer."
          description: "Start it again, or replace it: docs/operate/members.md."

      - alert: ConcordQuorumAtRisk
        expr: >-
          count by (job) (up{job=~".*concord.*"} == 0)
          >= ceil(count by (job) (up{job=~".*concord.*"}) / 2) - 1
          and count by (job) (up{job=~".*concord.*"}) > 2
        for: 3m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} members of {{ $labels.job }} are down: with one more failure, the cluster stops."

      - alert: ConcordNoLeader
        expr: etcd_server_has_leader{job=~".*concord.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Member {{ $labels.instance }} knows no leader and refuses writes."

      - alert: ConcordKeyspaceWithoutLeader
        expr: concordkv_node_leaderless_shards > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} keyspaces have no leader that {{ $labels.instance }} knows, and refuse writes there."

      - alert: ConcordLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*concord.*"}[15m]) >= 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value | humanize }} changes of the leader in 15 minutes."
          description: "Slow disks, a slow network or long pauses of the JVM cause elections."

      - alert: ConcordFailedWrites
        expr: rate(etcd_server_proposals_failed_total{job=~".*concord.*"}[15m]) * 3600 > 5
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanize }} writes an hour end as Unavailable on {{ $labels.instance }}."

      - alert: ConcordFailedCalls
        expr: >-
          sum by (job, instance, grpc_service, grpc_method)
          (rate(grpc_server_handled_total{job=~".*concord.*",grpc_code=~"Unknown|Internal|DataLoss|Unavailable|DeadlineExceeded"}[5m]))
          / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job=~".*concord.*"}[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the calls of {{ $labels.grpc_method }} fail on {{ $labels.instance }}."

      - alert: ConcordSlowLogSync
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le)
          (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*concord.*"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Syncs of the log take {{ $value | humanizeDuration }} on {{ $labels.instance }}."
          description: "Every write waits for them. Use a faster disk, or move the log with --wal-dir."

      - alert: ConcordFilesLost
        expr: concordkv_node_condition{condition="files_lost"} > 0
        labels:
          severity: critical
        annotations:
          summary: "Files of {{ $labels.instance }} were deleted or replaced, so it accepts no writes."
          description: "Do not restart it before you have run `concord doctor`: it may have the only copy of the data."

      - alert: ConcordMemberStalled
        expr: concordkv_node_condition{condition=~".*_stalled"} > 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} completes no writes: {{ $labels.condition }}."
          description: "`concord doctor` names the disk or the shard."

      - alert: ConcordDiskFull
        expr: concordkv_node_condition{condition="disk_full"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, so it refuses new data."
          description: "Enlarge the disk, or delete keys and compact. Writes resume by themselves."

      - alert: ConcordClockSkew
        expr: concordkv_node_condition{condition="clock_skew"} > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped, or differs from the other members."
          description: "Check the time. Retention of backups and series follows a lasting step within a day."

      - alert: ConcordDiskNearlyFull
        expr: >-
          concordkv_node_condition{condition="disk_low"} > 0
          or predict_linear(concordkv_disk_free_bytes[1h], 4 * 3600) < concordkv_disk_reserve_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be within four hours."
          description: "Enlarge the disk, or delete keys and compact."

      - alert: ConcordAuditLogFailing
        expr: concordkv_audit_failing > 0 or increase(concordkv_audit_lost_entries_total[10m]) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The audit log of {{ $labels.instance }} cannot be written, or has lost entries."
          description: "Check its disk. With --audit-log-required, the member refuses requests meanwhile."

      - alert: ConcordLogLinesDropped
        expr: increase(concordkv_log_dropped_lines_total[10m]) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} drops log lines, because its log output is blocked or full."

      - alert: ConcordSlowNetwork
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, To, le)
          (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*concord.*"}[5m]))) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Heartbeats from {{ $labels.instance }} to {{ $labels.To }} take {{ $value | humanizeDuration }}."

      - alert: ConcordQuotaNearlyUsed
        expr: concordkv_keyspace_quota_used_ratio > 0.9
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} uses {{ $value | humanizePercentage }} of its quota on {{ $labels.instance }}."
          description: "Compact its history, or raise the quota: concord keyspace alter --quota-bytes. A full keyspace refuses writes."

      - alert: ConcordAlarm
        expr: max by (job, keyspace, alarm) (concordkv_keyspace_alarm) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Keyspace {{ $labels.keyspace }} has the alarm {{ $labels.alarm }} and refuses writes."
          description: "Remove the cause, then run: concord --keyspace={{ $labels.keyspace }} alarm disarm"

      - alert: ConcordKeyspaceMemoryNearlyUsed
        expr: concordkv_keyspace_memory_used_ratio > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The keyspace {{ $labels.keyspace }} uses {{ $value | humanizePercentage }} of its memory for {{ $labels.use }} on {{ $labels.instance }}."
          description: "At the limit, its new keys, leases or watches are rejected. Reduce them, or set a larger heap with CONCORD_SERVER_JAVA_OPTS=-Xmx..."
      - alert: ConcordMemoryLimitNearlyUsed
        expr: >-
          concordkv_memory_used_bytes{use!~"caches|memtables"}
          / (concordkv_memory_used_bytes + concordkv_memory_free_bytes) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory for {{ $labels.use }}."
          description: "At the limit it refuses calls. Set a larger heap with CONCORD_SERVER_JAVA_OPTS=-Xmx..."

      - alert: ConcordManyConnections
        expr: concordkv_files_used{use="clients"} / concordkv_files_limit > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its limit of connections."
          description: "Find the client that does not close its connections, or raise the limit of open files."

      - alert: ConcordDamagedData
        expr: concord_server_damages > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has damaged data that the other members have not restored yet."

      - alert: ConcordHeapNearlyFull
        expr: min_over_time(concord_heap_used_bytes[15m]) / concord_heap_max_bytes > 0.85
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its heap even after collections."
          description: "Set a larger heap with CONCORD_SERVER_JAVA_OPTS=-Xmx..."

      - alert: ConcordLongCollections
        expr: rate(concord_gc_seconds_total[5m]) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} spends {{ $value | humanizePercentage }} of its time on garbage collection."

      - alert: ConcordStandbySilent
        expr: max by (job) (concordkv_standby_silence_seconds) > 30
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} gets no answer from the other cluster of its pair."
          description: "`concord standby status` prints the cause and the next step."

      - alert: ConcordStandbyBehind
        expr: max by (job) (concordkv_standby_lag_seconds) > 60
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "A failover in the pair of {{ $labels.job }} would lose {{ $value | humanizeDuration }} of writes."
          description: "`concord standby status` prints the cause and the next step."

      - alert: ConcordStandbyProblem
        expr: max by (job) (concordkv_standby_has_problem) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The pair of {{ $labels.job }} has a problem."
          description: "`concord standby status` prints the cause and the next step."

      - alert: ConcordShadowProblem
        expr: max by (job, keyspace) (concordkv_shadow_has_problem) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The shadow {{ $labels.keyspace }} of {{ $labels.job }} has a problem."
          description: "`concord shadow status` prints the cause and the next step."

      - alert: ConcordShadowBehind
        expr: max by (job, keyspace) (concordkv_shadow_lag_seconds) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The shadow {{ $labels.keyspace }} of {{ $labels.job }} lags by {{ $value | humanizeDuration }}."
          description: "`concord shadow status` prints the cause and the next step."

      - alert: ConcordFewFileDescriptors
        expr: process_open_fds{job=~".*concord.*"} / process_max_fds{job=~".*concord.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."

      - alert: ConcordBackupOld
        expr: >-
          max by (job) (concordkv_backup_overdue_schedules) > 0
          or max by (job) (concordkv_backup_age_seconds > 172800 and concordkv_backup_schedules == 0)
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "The newest backup of {{ $labels.job }} is too old."
          description: "`concord backup status` prints its time, and the error of the schedule."

      - alert: ConcordBackupStopped
        expr: max by (job) (concordkv_backup_primary_lacks_schedule) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "No cluster in the pair of {{ $labels.job }} makes backups."
          description: "Only the standby has a schedule. Run `concord backup schedule` on the primary."

      - alert: ConcordBackupGap
        expr: max by (job, schedule) (concordkv_backup_gap_seconds) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The backup schedule {{ $labels.schedule }} of {{ $labels.job }} cannot restore a period of the last day."
          description: "`concord backup status` prints the gaps."

      - alert: ConcordBackupFailing
        expr: max by (job) (concordkv_backup_failing_schedules) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "A backup schedule of {{ $labels.job }} fails."
          description: "`concord backup status` prints the error."

      - alert: ConcordMemoryBreaker
        expr: concordkv_memory_breaker_tripped > 0 or increase(concordkv_memory_breaker_trips_total[15m]) > 0
        labels:
          severity: critical
        annotations:
          summary: "The memory of {{ $labels.instance }} was nearly full, so it has refused or cancelled large calls."
          description: "Set a larger heap with CONCORD_SERVER_JAVA_OPTS=-Xmx..., and see docs/reference/limits.md."

      - alert: ConcordCertificateUnusable
        expr: concordkv_certificate_has_problem > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot load its TLS files, or its peers would reject its certificate."
          description: "Restart no member until the files are fixed. `concord doctor` names the cause."

      - alert: ConcordCertificateExpiring
        expr: concordkv_certificate_expiry_timestamp_seconds - time() < 21 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "A certificate in the chain of --{{ $labels.setting }} of {{ $labels.instance }} is valid for less than 21 days."
          description: "Renew it; the member reloads it without a restart. For a CA, see docs/operate/security.md."

      - alert: ConcordCertificateNearlyExpired
        expr: concordkv_certificate_expiry_timestamp_seconds - time() < 3 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "A certificate in the chain of --{{ $labels.setting }} of {{ $labels.instance }} is valid for less than 3 days."
          description: "Renew it; the member reloads it without a restart. For a CA, see docs/operate/security.md."

      - alert: ConcordJobNotCovered
        expr: count by (job) (concord_build_info{job!~".*concord.*"}) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The alerts for availability and latency ignore the ConcordKV members in the job {{ $labels.job }}."
          description: "Add concord to the name of the scrape job, or change the job selector in these rules."
