# Prometheus alert rules for SPG99. The name of a scrape job must begin with "spg99", as in prometheus.yml.
# Each runbook_url is relative to the manual. Put the address at which you publish the manual before it.
groups:
  # Health waits before it reports a problem, so most of these alerts have no "for". Every control node reports each problem.
  - name: spg99-health
    rules:
      - alert: Spg99NodeDown
        expr: max by (job, node) (spg99_health_problems{kind="member"}) > 0
        labels:
          severity: critical
        annotations:
          summary: Node {{ $labels.node }} is down
          description: The control nodes cannot reach this node, or it has stopped.
          runbook_url: operations/alerts.md#spg99nodedown
      - alert: Spg99SafekeeperDown
        expr: max by (job, node) (spg99_health_problems{kind="safekeeper"}) > 0
        labels:
          severity: critical
        annotations:
          summary: The Safekeeper on {{ $labels.node }} is down or far behind
          description: New commits have only two copies. If a second Safekeeper fails, all commits wait.
          runbook_url: operations/alerts.md#spg99safekeeperdown
      - alert: Spg99PageserverDown
        expr: max by (job, node) (spg99_health_problems{kind="pageserver"}) > 0
        labels:
          severity: critical
        annotations:
          summary: The Pageserver on {{ $labels.node }} is down
          description: Without any Pageserver, no snapshots are made and no WAL is archived.
          runbook_url: operations/alerts.md#spg99pageserverdown
      - alert: Spg99ObjectStorageFailing
        expr: max by (job, node) (spg99_health_problems{kind="object_storage"}) > 0
        labels:
          severity: critical
        annotations:
          summary: Object storage fails on {{ $labels.node }}
          description: Wakes, snapshots and reads of blocks that are not cached fail or wait.
          runbook_url: operations/alerts.md#spg99objectstoragefailing
      - alert: Spg99DiskNearlyFull
        expr: max by (job, node) (spg99_health_problems{kind="disk"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A disk of {{ $labels.node }} is nearly full, too small for its caches, or cannot be written
          description: >-
            A full disk stops the Safekeeper and the databases of this node.
            {{- with printf "topk(1, spg99_database_local_disk_bytes{job=%q, node=%q})" $labels.job $labels.node | query }}
            Database {{ . | first | label "database" }} takes most, with {{ . | first | value | humanize1024 }}B.
            {{- end }}
          runbook_url: operations/alerts.md#spg99disknearlyfull
      - alert: Spg99CertificateExpiring
        expr: max by (job, node) (spg99_health_problems{kind="certificate"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A certificate of {{ $labels.node }} expires soon
          description: Connections that check this certificate fail once it has expired.
          runbook_url: operations/alerts.md#spg99certificateexpiring
      - alert: Spg99NodeFileDamaged
        expr: max by (job, node) (spg99_health_problems{kind="node_file"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A file that the next start of {{ $labels.node }} needs is damaged or missing
          description: The node goes on with what it has read, but its next start may fail.
          runbook_url: operations/alerts.md#spg99nodefiledamaged
      - alert: Spg99ClockWrong
        expr: max by (job, node) (spg99_health_problems{kind="clock"}) > 0
        labels:
          severity: warning
        annotations:
          summary: The clock of node {{ $labels.node }} is wrong
          description: The databases on this node give their commits wrong times.
          runbook_url: operations/alerts.md#spg99clockwrong
      - alert: Spg99ZoneNotRedundant
        expr: max by (job) (spg99_health_problems{kind="zone"}) > 0
        labels:
          severity: warning
        annotations:
          summary: The cluster may not survive the loss of a zone
          description: One zone has most of a Safekeeper group or half of the control nodes, or a node has no zone.
          runbook_url: operations/alerts.md#spg99zonenotredundant
      - alert: Spg99GrantTooWide
        expr: max by (job) (spg99_health_problems{kind="grant"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A grant names no owner, and admits nobody
          description: The people or CI jobs of this grant cannot sign in.
          runbook_url: operations/alerts.md#spg99granttoowide
      - alert: Spg99BackupCopyOld
        expr: max by (job) (spg99_health_problems{kind="backup_copy"}) > 0
        labels:
          severity: warning
        annotations:
          summary: The copy of the bucket is too old
          description: The passes of 'spg99 backup copy' have stopped or fail, or a database is not being archived.
          runbook_url: operations/alerts.md#spg99backupcopyold
      - alert: Spg99BucketKeyAtRisk
        expr: max by (job) (spg99_health_problems{kind="bucket_key"}) > 0
        # A rotation causes the problem for as long as its steps take.
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: A bucket key is not saved, or a node lacks it
          description: The loss of a key that is not saved would lose all databases.
          runbook_url: operations/alerts.md#spg99bucketkeyatrisk
      - alert: Spg99ClusterFull
        expr: max by (job) (spg99_health_problems{kind="cluster_full"}) > 0
        labels:
          severity: critical
        annotations:
          summary: The cluster has no memory for further databases
          description: >-
            Wakes wait for room or fail with 53000. Running databases keep working.
            {{- with printf "topk(1, spg99_database_memory_bytes{job=%q})" $labels.job | query }}
            Database {{ . | first | label "database" }} uses most, with {{ . | first | value | humanize1024 }}B.
            {{- end }}
          runbook_url: operations/alerts.md#spg99clusterfull
      - alert: Spg99ClusterNearlyFull
        expr: max by (job) (spg99_health_problems{kind="cluster_nearly_full"}) > 0
        labels:
          severity: warning
        annotations:
          summary: The cluster is nearly full
          description: >-
            Less than a tenth of the memory for databases is left for wakes.
            {{- with printf "topk(1, spg99_database_memory_bytes{job=%q})" $labels.job | query }}
            Database {{ . | first | label "database" }} uses most, with {{ . | first | value | humanize1024 }}B.
            {{- end }}
          runbook_url: operations/alerts.md#spg99clusternearlyfull
      - alert: Spg99NoRoomForFailover
        expr: max by (job) (spg99_health_problems{kind="no_room_for_failover"}) > 0
        labels:
          severity: warning
        annotations:
          summary: The cluster would not survive the loss of its largest compute node
          description: The databases that are in use would not fit on the other compute nodes.
          runbook_url: operations/alerts.md#spg99noroomforfailover
      - alert: Spg99CpuShortage
        expr: max by (job) (spg99_health_problems{kind="cpu_shortage"}) > 0
        labels:
          severity: warning
        annotations:
          summary: No compute node has CPU time left
          description: Busy databases are held back, and no node can take one of them.
          runbook_url: operations/alerts.md#spg99cpushortage
      # A catalog or database problem with a node has a cause, and so an alert on spg99_database_problems.
      - alert: Spg99CatalogDown
        expr: max by (job) (spg99_health_problems{kind="catalog", node=""}) > 0
        # The catalog is also away while the system database moves.
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: The catalog does not answer
          description: Wakes and API requests wait or fail. Awake databases keep serving.
          runbook_url: operations/alerts.md#spg99catalogdown
      - alert: Spg99ShardCoordinatorStuck
        expr: max by (job) (spg99_health_problems{kind="shard_coordinator"}) > 0
        labels:
          severity: critical
        annotations:
          summary: The shard coordinator does not answer
          description: Some databases get no node, and none can move.
          runbook_url: operations/alerts.md#spg99shardcoordinatorstuck
      - alert: Spg99DatabaseNotAnswering
        expr: max by (job) (spg99_health_problems{kind="database", node=""}) > 0
        labels:
          severity: critical
        annotations:
          summary: The actor of a database does not answer
          description: Requests and wakes for this database fail.
          runbook_url: operations/alerts.md#spg99databasenotanswering
      - alert: Spg99MessageTooLarge
        expr: max by (job, node) (spg99_health_problems{kind="message"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A message between nodes is too large
          description: A node could not send a message, so the request that needed it has failed.
          runbook_url: operations/alerts.md#spg99messagetoolarge
      - alert: Spg99ActorRestarting
        expr: max by (job, node) (spg99_health_problems{kind="actor"}) > 0
        labels:
          severity: warning
        annotations:
          summary: An actor of {{ $labels.node }} keeps restarting
          description: The node runs, but the work of this actor may be late or missing.
          runbook_url: operations/alerts.md#spg99actorrestarting
      - alert: Spg99OperationStalled
        expr: max by (job) (spg99_health_problems{kind="operation"}) > 0
        labels:
          severity: warning
        annotations:
          summary: A long operation makes no progress
          description: A branch, restore, move or drain has shown the same progress for too long.
          runbook_url: operations/alerts.md#spg99operationstalled

  - name: spg99-nodes
    rules:
      - alert: Spg99NoTargets
        expr: absent(up{job=~"spg99.*"})
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Prometheus has no SPG99 node to scrape
          description: No job whose name begins with spg99 has a target, so no other alert can fire.
          runbook_url: operations/alerts.md#spg99notargets
      - alert: Spg99TargetDown
        expr: up{job=~"spg99.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}
          description: The node is down, or Prometheus cannot reach its status port.
          runbook_url: operations/alerts.md#spg99targetdown
      - alert: Spg99NodeNotReady
        expr: spg99_node_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: The process runs, but it has not been ready for 5 minutes.
          runbook_url: operations/alerts.md#spg99nodenotready
      - alert: Spg99HeapNearlyFull
        expr: >-
          sum by (job, instance) (jvm_gc_live_data_size_bytes{job=~"spg99.*"})
          / sum by (job, instance) (jvm_gc_max_data_size_bytes{job=~"spg99.*"} > 0) > 0.9
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The Java heap of {{ $labels.instance }} is nearly full
          description: Live objects fill {{ $value | humanizePercentage }} of the old generation.
          runbook_url: operations/alerts.md#spg99heapnearlyfull
      - alert: Spg99FileDescriptorsNearlyExhausted
        expr: process_files_open_files{job=~"spg99.*"} / process_files_max_files > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} is running out of file descriptors"
          description: The process uses {{ $value | humanizePercentage }} of its limit.
          runbook_url: operations/alerts.md#spg99filedescriptorsnearlyexhausted

  - name: spg99-storage
    rules:
      - alert: Spg99NoQuorum
        expr: spg99_safekeepers_reachable < 2
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reaches fewer than two Safekeepers"
          description: The databases of this node can neither commit nor wake.
          runbook_url: operations/alerts.md#spg99noquorum
      - alert: Spg99SafekeeperLagging
        expr: max by (job, safekeeper) (spg99_safekeeper_lag_bytes) > 64 * 1024 * 1024
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Safekeeper {{ $labels.safekeeper }} is behind the other two
          description: It lacks {{ $value | humanize1024 }}B of the WAL of one database.
          runbook_url: operations/alerts.md#spg99safekeeperlagging
      - alert: Spg99SafekeeperLacksDatabases
        expr: max by (job, safekeeper) (spg99_safekeeper_lacking_databases) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: Safekeeper {{ $labels.safekeeper }} lacks databases
          description: The newest WAL of {{ $value }} databases has only two copies.
          runbook_url: operations/alerts.md#spg99safekeeperlacksdatabases
      - alert: Spg99SnapshotsLagging
        expr: spg99_snapshot_lag_bytes > 512 * 1024 * 1024
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Snapshots are behind on {{ $labels.instance }}
          description: One database has {{ $value | humanize1024 }}B of WAL after its newest snapshot.
          runbook_url: operations/alerts.md#spg99snapshotslagging
      - alert: Spg99RecoverySlow
        # The estimate falls with each snapshot, so a single value says little.
        expr: avg_over_time(spg99_recovery_estimate_seconds[5m]) > (spg99_recovery_bound_seconds > 0)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: A recovery would be slow on {{ $labels.instance }}
          description: One database would need about {{ $value | humanizeDuration }} to replay its WAL after a crash.
          runbook_url: operations/alerts.md#spg99recoveryslow
      - alert: Spg99ArchiveLagging
        expr: spg99_archive_lag_seconds > 60
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The WAL archive is behind on {{ $labels.instance }}
          description: A commit has waited {{ $value | humanizeDuration }} for its copy in object storage.
          runbook_url: operations/alerts.md#spg99archivelagging
      - alert: Spg99ObjectDamaged
        expr: max by (job, database, object, effect) (spg99_damaged_objects) > 0
        labels:
          severity: critical
        annotations:
          summary: Database {{ $labels.database }} has a damaged object
          description: The object {{ $labels.object }} is missing, or is not what was written.
          runbook_url: operations/alerts.md#spg99objectdamaged
      - alert: Spg99ScrubLate
        expr: max by (job) (spg99_scrub_age_seconds) > 7 * 24 * 3600
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The scrubber is late
          description: The objects of a database have not been verified for {{ $value | humanizeDuration }}.
          runbook_url: operations/alerts.md#spg99scrublate

  - name: spg99-clients
    rules:
      - alert: Spg99CommitsSlow
        expr: histogram_quantile(0.9, sum by (job, instance, le) (rate(spg99_commit_latency_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Commits are slow on {{ $labels.instance }}
          # The Safekeepers serve all nodes, so the WAL of any node can be the cause.
          description: >-
            One commit in ten waits at least {{ $value | humanizeDuration }} for the Safekeepers.
            {{- with printf "topk(1, spg99_database_cpu_used{job=%q, instance=%q})" $labels.job $labels.instance | query }}
            Database {{ . | first | label "database" }} uses most CPU, with {{ . | first | value }}.
            {{- end }}
            {{- with printf "topk(1, spg99_database_wal_bytes_per_second{job=%q})" $labels.job | query }}
            Database {{ . | first | label "database" }} writes most WAL, with {{ . | first | value | humanize1024 }}B/s.
            {{- end }}
          runbook_url: operations/alerts.md#spg99commitsslow
      - alert: Spg99DatabaseHeldBack
        # A limit is lifted whenever nobody else needs the machine, so the series has gaps.
        expr: max by (job, database) (max_over_time(spg99_database_held_back[2m])) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: Database {{ $labels.database }} has been held back for an hour
          description: It wants more than it can have. 'spg99 top' says what is limited.
          runbook_url: operations/alerts.md#spg99databaseheldback
      - alert: Spg99CommitsWaiting
        expr: sum by (job) (spg99_database_problems{cause="commits_wait"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Commits wait in {{ $value }} databases
          description: A new writer would not help. Health and last_error name the cause.
          runbook_url: operations/alerts.md#spg99commitswaiting
      - alert: Spg99WriterUnreachable
        expr: sum by (job) (spg99_database_problems{cause="writer_unreachable"}) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: A Gateway cannot reach the writers of {{ $value }} databases
          description: The clients of that Gateway get errors. Health and last_error name the Gateway.
          runbook_url: operations/alerts.md#spg99writerunreachable
      - alert: Spg99SafekeeperNotFollowing
        expr: sum by (job) (spg99_database_problems{cause="safekeeper_missing"}) > 0 unless on (job) spg99_health_problems{kind="safekeeper"}
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Only two Safekeepers get the WAL of {{ $value }} databases
          description: If one of the two fails, the commits of such a database wait.
          runbook_url: operations/alerts.md#spg99safekeepernotfollowing
      - alert: Spg99CheckpointsHanging
        expr: sum by (job) (spg99_database_problems{cause="checkpoints_hang"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Checkpoints hang in {{ $value }} databases
          description: Such a database gets no snapshots, so its recovery takes longer and its commits will wait.
          runbook_url: operations/alerts.md#spg99checkpointshanging
      - alert: Spg99GatewayFull
        expr: sum by (job, instance) (spg99_database_problems{cause="gateway_full"}) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: The Gateway on {{ $labels.instance }} is full
          description: Databases with many clients cannot log in. Health names the one that has most.
          runbook_url: operations/alerts.md#spg99gatewayfull
      - alert: Spg99SlotAtRisk
        expr: spg99_slot_limit_ratio >= 0.5
        labels:
          severity: warning
        annotations:
          summary: A replication slot on {{ $labels.instance }} is at risk of being dropped
          description: The slot has reached {{ $value | humanizePercentage }} of its limit.
          runbook_url: operations/alerts.md#spg99slotatrisk
      - alert: Spg99SlotDropped
        expr: increase(spg99_slots_dropped_total[30m]) > 0
        labels:
          severity: warning
        annotations:
          summary: A replication slot on {{ $labels.instance }} was dropped
          description: Its consumer needs a new slot and a new copy of the data.
          runbook_url: operations/alerts.md#spg99slotdropped
      - alert: Spg99StandbyMissing
        expr: sum by (job) (spg99_standbys_missing) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: No standby follows in {{ $value }} databases that should have one
          description: After a crash, such a database needs an ordinary start.
          runbook_url: operations/alerts.md#spg99standbymissing
      - alert: Spg99JobsBlocked
        expr: max by (job, cause) (spg99_job_blocked_databases) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: No scheduled job can start in {{ $value }} databases
          description: The cause is {{ $labels.cause }}, and 'spg99 events' names the databases.
          runbook_url: operations/alerts.md#spg99jobsblocked
      - alert: Spg99RestorePointsOverdue
        expr: max by (job) (spg99_point_overdue_databases) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: The scheduled restore points of {{ $value }} databases are overdue
          description: The API shows these databases with point_overdue, and the compute nodes log the cause.
          runbook_url: operations/alerts.md#spg99restorepointsoverdue
      - alert: Spg99ReadsFailing
        expr: increase(spg99_read_through_failed_reads_total[5m]) > 0
        labels:
          severity: critical
        annotations:
          summary: Reads of table data fail on {{ $labels.instance }}
          description: Queries get error 58030, because object storage is unavailable or damaged.
          runbook_url: operations/alerts.md#spg99readsfailing
      - alert: Spg99PoolTimeouts
        expr: increase(spg99_pool_checkout_timeouts_total[5m]) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Clients of {{ $labels.instance }} get no server connection in time
          description: Waits for a server connection keep timing out at this Gateway.
          runbook_url: operations/alerts.md#spg99pooltimeouts
