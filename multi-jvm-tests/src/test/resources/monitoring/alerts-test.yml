# Tests for "promtool test rules". A fault lasts from minute 10 to minute 50. Each test lists all alerts that fire
# before it, at its end and after it, so no other alert may fire either.
rule_files: [../../../../../monitoring/alerts.yml]
evaluation_interval: 1m

tests:
  # Two control nodes report each problem of health. Its one alert fires and clears at the first evaluation.
  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="member", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="member", node="db3"}'
        values: _x10 1+0x39 stale
      - &up {series: 'up{job="spg99", instance="db1"}', values: 1+0x70}
    promql_expr_test:
      - {expr: &firing 'count without (alertstate, severity) (ALERTS{alertstate="firing"})', eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99NodeDown", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="safekeeper", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="safekeeper", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99SafekeeperDown", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="pageserver", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="pageserver", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99PageserverDown", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="object_storage", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="object_storage", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ObjectStorageFailing", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="disk", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="disk", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99DiskNearlyFull", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="certificate", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="certificate", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99CertificateExpiring", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="clock", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ClockWrong", job="spg99", node="db3"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="zone"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="zone", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ZoneNotRedundant", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="grant"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99GrantTooWide", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="backup_copy", node="db3"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="backup_copy", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99BackupCopyOld", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="node_file", node="db2"}'
        values: _x10 1+0x9 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99NodeFileDamaged", job="spg99", node="db2"}', value: 1}]
      - {expr: *firing, eval_time: 20m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="bucket_key"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 24m}
      - expr: *firing
        eval_time: 25m
        exp_samples: [{labels: '{alertname="Spg99BucketKeyAtRisk", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="cluster_full"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="cluster_full"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ClusterFull", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="cluster_nearly_full"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="cluster_nearly_full"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ClusterNearlyFull", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="no_room_for_failover"}'
        values: _x10 1+0x39 stale
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="no_room_for_failover"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99NoRoomForFailover", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="cpu_shortage"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99CpuShortage", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="catalog"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 11m}
      - expr: *firing
        eval_time: 12m
        exp_samples: [{labels: '{alertname="Spg99CatalogDown", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="shard_coordinator"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ShardCoordinatorStuck", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="database"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99DatabaseNotAnswering", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="message", node="db2"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99MessageTooLarge", job="spg99", node="db2"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="actor", node="db2"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99ActorRestarting", job="spg99", node="db2"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="operation"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99OperationStalled", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'up{job="spg99", instance="db1"}'
        values: 1+0x9 stale _x39 1+0x20
      - series: 'up{job="other", instance="web"}'
        values: 0+0x70
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99NoTargets"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'up{job="spg99", instance="db1"}'
        values: 1+0x9 0+0x39 1+0x20
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99TargetDown", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_node_ready{job="spg99", instance="db1"}'
        values: 1+0x9 0+0x39 1+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99NodeNotReady", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'jvm_gc_live_data_size_bytes{job="spg99", instance="db1"}'
        values: 80+0x9 95+0x39 80+0x20
      - series: 'jvm_gc_max_data_size_bytes{job="spg99", instance="db1"}'
        values: 100+0x9 100+0x39 100+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99HeapNearlyFull", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'process_files_open_files{job="spg99", instance="db1"}'
        values: 70+0x9 90+0x39 70+0x20
      - series: 'process_files_max_files{job="spg99", instance="db1"}'
        values: 100+0x9 100+0x39 100+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99FileDescriptorsNearlyExhausted", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_safekeepers_reachable{job="spg99", instance="db1"}'
        values: 2+0x9 1+0x39 2+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99NoQuorum", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_safekeeper_lag_bytes{job="spg99", instance="db1", safekeeper="sk2"}'
        values: 1000000+0x9 100000000+0x39 1000000+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99SafekeeperLagging", job="spg99", safekeeper="sk2"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_safekeeper_lacking_databases{job="spg99", instance="db1", safekeeper="sk2"}'
        values: 0+0x9 3+0x39 0+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99SafekeeperLacksDatabases", job="spg99", safekeeper="sk2"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_snapshot_lag_bytes{job="spg99", instance="db1"}'
        values: 200000000+0x9 600000000+0x39 200000000+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99SnapshotsLagging", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_recovery_estimate_seconds{job="spg99", instance="db1"}'
        values: 2+0x9 23 45 45 23 45 45 23 45 45 23 45 45 23 45 45 2+0x20
      - series: 'spg99_recovery_bound_seconds{job="spg99", instance="db1"}'
        values: 30+0x45
      - series: 'spg99_recovery_estimate_seconds{job="spg99", instance="db2"}'
        values: 100+0x45
      - series: 'spg99_recovery_bound_seconds{job="spg99", instance="db2"}'
        values: 0+0x45
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 22m
        exp_samples: [{labels: '{alertname="Spg99RecoverySlow", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 35m}

  - interval: 1m
    input_series:
      - series: 'spg99_archive_lag_seconds{job="spg99", instance="db1"}'
        values: 9+0x9 90+0x39 9+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99ArchiveLagging", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_commit_latency_seconds_bucket{job="spg99", instance="db1", le="0.1"}'
        values: 0+60x9 540+0x39 600+60x20
      - series: 'spg99_commit_latency_seconds_bucket{job="spg99", instance="db1", le="0.25"}'
        values: 0+60x70
      - series: 'spg99_commit_latency_seconds_bucket{job="spg99", instance="db1", le="+Inf"}'
        values: 0+60x70
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99CommitsSlow", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_read_through_failed_reads_total{job="spg99", instance="db1"}'
        values: 0+0x9 1+1x39 40+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99ReadsFailing", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_pool_checkout_timeouts_total{job="spg99", instance="db1"}'
        values: 0+0x9 1+1x39 40+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99PoolTimeouts", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 60m}

  - interval: 1m
    input_series:
      - series: 'spg99_damaged_objects{job="spg99", instance="db1", database="a1", object="k", effect="data"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples:
          - labels: '{alertname="Spg99ObjectDamaged", job="spg99", database="a1", object="k", effect="data"}'
            value: 1
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_slot_limit_ratio{job="spg99", instance="db1"}'
        values: 0.4+0x9 0.6+0x9 0+0x50
      - series: 'spg99_slots_dropped_total{job="spg99", instance="db1"}'
        values: 0+0x19 1+0x50
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 10m
        exp_samples: [{labels: '{alertname="Spg99SlotAtRisk", job="spg99", instance="db1"}', value: 1}]
      - expr: *firing
        eval_time: 21m
        exp_samples: [{labels: '{alertname="Spg99SlotDropped", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 55m}

  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="commits_wait"}'
        values: 0+0x9 1+0x39 0+0x10
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="database", node="db1"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="Spg99CommitsWaiting", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="writer_unreachable"}'
        values: 0+0x9 1+0x39 0+0x10
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="database", node="db1"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="Spg99WriterUnreachable", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="safekeeper_missing"}'
        values: 0+0x9 1+0x39 0+0x10
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="database", node="db1"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="Spg99SafekeeperNotFollowing", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="checkpoints_hang"}'
        values: 0+0x9 1+0x39 0+0x10
      - series: 'spg99_health_problems{job="spg99", instance="db2", kind="catalog", node="db1"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - expr: *firing
        eval_time: 15m
        exp_samples: [{labels: '{alertname="Spg99CheckpointsHanging", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="gateway_full"}'
        values: 0+0x9 1+0x39 0+0x10
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 10m}
      - expr: *firing
        eval_time: 11m
        exp_samples: [{labels: '{alertname="Spg99GatewayFull", job="spg99", instance="db1"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  # A Safekeeper that is down raises only its own alert.
  - interval: 1m
    input_series:
      - series: 'spg99_database_problems{job="spg99", instance="db1", cause="safekeeper_missing"}'
        values: 0+0x9 1000+0x39 0+0x10
      - series: 'spg99_health_problems{job="spg99", instance="db1", kind="safekeeper", node="db3"}'
        values: _x10 1+0x39 stale
      - *up
    promql_expr_test:
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99SafekeeperDown", job="spg99", node="db3"}', value: 1}]

  - interval: 1m
    input_series:
      - series: 'spg99_standbys_missing{job="spg99", instance="db1"}'
        values: 0+0x9 1+0x19 0+0x40
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 19m}
      - expr: *firing
        eval_time: 21m
        exp_samples: [{labels: '{alertname="Spg99StandbyMissing", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 31m}

  - interval: 1m
    input_series:
      - series: 'spg99_point_overdue_databases{job="spg99", instance="db1"}'
        values: 0+0x9 2+0x39 0+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 39m}
      - expr: *firing
        eval_time: 41m
        exp_samples: [{labels: '{alertname="Spg99RestorePointsOverdue", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 51m}

  - interval: 1m
    input_series:
      - series: 'spg99_job_blocked_databases{job="spg99", instance="db1", cause="lock"}'
        values: 0+0x9 1+0x19 0+0x40
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 19m}
      - expr: *firing
        eval_time: 21m
        exp_samples: [{labels: '{alertname="Spg99JobsBlocked", job="spg99", cause="lock"}', value: 1}]
      - {expr: *firing, eval_time: 31m}

  - interval: 1m
    input_series:
      - series: 'spg99_scrub_age_seconds{job="spg99", instance="db1"}'
        values: 500000+0x9 700000+0x39 0+0x20
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 9m}
      - expr: *firing
        eval_time: 49m
        exp_samples: [{labels: '{alertname="Spg99ScrubLate", job="spg99"}', value: 1}]
      - {expr: *firing, eval_time: 50m}

  # A short gap does not end the alert, and a shorter time raises none.
  - interval: 1m
    input_series:
      - series: 'spg99_database_held_back{job="spg99", instance="db1", node="db1", database="aa"}'
        values: 1+0x29 stale 1+0x33 stale
      - series: 'spg99_database_held_back{job="spg99", instance="db1", node="db1", database="bb"}'
        values: _x10 1+0x54 stale
      - *up
    promql_expr_test:
      - {expr: *firing, eval_time: 59m}
      - expr: *firing
        eval_time: 60m
        exp_samples: [{labels: '{alertname="Spg99DatabaseHeldBack", job="spg99", database="aa"}', value: 1}]
      - {expr: *firing, eval_time: 68m}

  # An alert about a shared resource names its largest user, if there is one.
  - interval: 1m
    input_series:
      - {series: 'spg99_health_problems{job="spg99", instance="db1", kind="disk", node="db2"}', values: 1+0x20}
      - {series: 'spg99_health_problems{job="spg99", instance="db1", kind="disk", node="db3"}', values: 1+0x20}
      - {series: 'spg99_health_problems{job="spg99", instance="db1", kind="cluster_full"}', values: 1+0x20}
      - {series: 'spg99_health_problems{job="spg99", instance="db1", kind="cluster_nearly_full"}', values: 1+0x20}
      - {series: 'spg99_commit_latency_seconds_bucket{job="spg99", instance="db1", le="1"}', values: 0+60x20}
      - {series: 'spg99_commit_latency_seconds_bucket{job="spg99", instance="db1", le="+Inf"}', values: 0+60x20}
      - {series: 'spg99_database_local_disk_bytes{job="spg99", instance="db1", node="db1", database="aa"}', values: 4096+0x20}
      - {series: 'spg99_database_local_disk_bytes{job="spg99", instance="db2", node="db2", database="bb"}', values: 2048+0x20}
      - {series: 'spg99_database_local_disk_bytes{job="spg99", instance="db2", node="db2", database="cc"}', values: 1024+0x20}
      - {series: 'spg99_database_memory_bytes{job="spg99", instance="db2", node="db2", database="cc"}', values: 1024+0x20}
      - {series: 'spg99_database_cpu_used{job="spg99", instance="db1", node="db1", database="aa"}', values: 1.5+0x20}
      - {series: 'spg99_database_cpu_used{job="spg99", instance="db2", node="db2", database="bb"}', values: 2+0x20}
      - {series: 'spg99_database_wal_bytes_per_second{job="spg99", instance="db2", node="db2", database="bb"}', values: 2048+0x20}
    alert_rule_test:
      - eval_time: 15m
        alertname: Spg99DiskNearlyFull
        exp_alerts:
          - exp_labels: {job: spg99, node: db2, severity: warning}
            exp_annotations:
              summary: A disk of db2 is nearly full, too small for its caches, or cannot be written
              description: A full disk stops the Safekeeper and the databases of this node. Database bb takes most, with 2kiB.
              runbook_url: operations/alerts.md#spg99disknearlyfull
          - exp_labels: {job: spg99, node: db3, severity: warning}
            exp_annotations:
              summary: A disk of db3 is nearly full, too small for its caches, or cannot be written
              description: A full disk stops the Safekeeper and the databases of this node.
              runbook_url: operations/alerts.md#spg99disknearlyfull
      - eval_time: 15m
        alertname: Spg99ClusterFull
        exp_alerts:
          - exp_labels: {job: spg99, severity: critical}
            exp_annotations:
              summary: The cluster has no memory for further databases
              description: Wakes wait for room or fail with 53000. Running databases keep working. Database cc uses most, with 1kiB.
              runbook_url: operations/alerts.md#spg99clusterfull
      - eval_time: 15m
        alertname: Spg99ClusterNearlyFull
        exp_alerts:
          - exp_labels: {job: spg99, severity: warning}
            exp_annotations:
              summary: The cluster is nearly full
              description: Less than a tenth of the memory for databases is left for wakes. Database cc uses most, with 1kiB.
              runbook_url: operations/alerts.md#spg99clusternearlyfull
      - eval_time: 15m
        alertname: Spg99CommitsSlow
        exp_alerts:
          - exp_labels: {job: spg99, instance: db1, severity: warning}
            exp_annotations:
              summary: Commits are slow on db1
              description: >-
                One commit in ten waits at least 900ms for the Safekeepers. Database aa uses most CPU, with 1.5.
                Database bb writes most WAL, with 2kiB/s.
              runbook_url: operations/alerts.md#spg99commitsslow
