# Alert rules for a Ringmaster cluster. All nodes of a cluster have the same job.
# Each description starts with the first thing to do.
groups:
  - name: ringmaster
    rules:
      - alert: RingmasterPartitionWithoutMaster
        expr: max by (job) (ringmaster_partitions_without_master) > 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: 'Partitions without a master: {{ $value }}'
          description: Run 'ringmaster status'. Calls to their actors fail until a majority of their replicas is back.
      - alert: RingmasterNoMajority
        expr: min by (job) (ringmaster_failure_tolerance_nodes) < 0
        for: 10s
        labels: { severity: critical }
        annotations:
          summary: A partition has lost its majority
          description: Restart the failed nodes. If their disks are lost, run 'ringmaster recover plan'.
      - alert: RingmasterOtherHistory
        expr: ringmaster_other_histories > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} knows of acknowledged writes that the cluster may lack'
          description: Run 'ringmaster status', which says where they are, and how to keep or export them.
      - alert: RingmasterCallsFail
        expr: >-
          sum by (job) (rate(ringmaster_calls_total{code=~"failed|unavailable|overloaded|outcome_unknown"}[5m]))
          / sum by (job) (rate(ringmaster_calls_total[5m])) > 0.01
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of calls fail'
          description: Run 'ringmaster status', which names failing actors, unreachable nodes and overloaded disks.
      - alert: RingmasterTurnsFail
        expr: >-
          sum by (job, instance, kind, method) (rate(ringmaster_turns_total{outcome=~"failed|panicked|timed_out"}[5m]))
          / sum by (job, instance, kind, method) (rate(ringmaster_turns_total[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the turns of {{ $labels.kind }}.{{ $labels.method }} fail on {{ $labels.instance }}'
          description: Run 'ringmaster releases' to see whether a deploy caused it, and 'ringmaster failing' for the errors.
      - alert: RingmasterCallsSlow
        expr: histogram_quantile(0.99, sum by (job, kind, method, le) (rate(ringmaster_call_duration_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'The slowest 1% of the calls of {{ $labels.kind }}.{{ $labels.method }} take over {{ $value | humanizeDuration }}'
          description: Run 'ringmaster releases' to see whether the handler became slower, and 'ringmaster status' for other causes.
      - alert: RingmasterUnderReplicated
        expr: sum by (job) (ringmaster_partitions_under_replicated) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Partitions that lack replicas: {{ $value }}'
          description: Run 'ringmaster status'. Restart failed nodes, or add one if they do not return.
      - alert: RingmasterNodeFailed
        expr: max by (job) (ringmaster_members{state="failed"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Failed nodes: {{ $value }}'
          description: Run 'ringmaster members' and restart them. Their replicas are rebuilt elsewhere after --replace-after.
      - alert: RingmasterMastersUnstable
        expr: >-
          max by (job) (increase(ringmaster_master_changes_total[10m]))
          > 3 * max by (job) (ringmaster_partitions)
        labels: { severity: warning }
        annotations:
          summary: Partitions change their masters again and again
          description: Look for slow disks, overloaded machines and lost packets. Each partition had more than 3 changes in 10 minutes.
      - alert: RingmasterSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(ringmaster_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} needs {{ $value | humanizeDuration }} for an fsync'
          description: Look for other users of the disk, and at its health. Drain the node if it stays slow.
      - alert: RingmasterDiskFull
        expr: ringmaster_disk_full > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} takes no more data because its disk is nearly full'
          description: Free space, enlarge the disk or delete actors. Partitions reject commands unless a majority of their replicas has space.
      - alert: RingmasterLoopSaturated
        expr: max without (loop) (rate(ringmaster_loop_busy_seconds_total[5m])) > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A loop of {{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time'
          description: If cores are idle, raise --loops; otherwise add cores or nodes. One actor never uses more than one loop.
      - alert: RingmasterMemoryLow
        expr: (process_resident_memory_bytes > ringmaster_memory_budget_bytes or ringmaster_memory_share < 0.25) and ringmaster_memory_enforced > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is short of memory'
          description: Raise --memory, or find what fills the heap with a profile from --debug-listen.
      - alert: RingmasterMemoryRejectsCalls
        expr: rate(ringmaster_memory_rejected_calls_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} rejects calls for lack of memory'
          description: Raise --memory, add nodes, or send fewer large requests at a time.
      - alert: RingmasterDiskLow
        expr: ringmaster_disk_low > 0 unless ringmaster_disk_full > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The disk of {{ $labels.instance }} is low on space'
          description: Free space, enlarge the disk or add nodes. 'ringmaster status' shows how much is left.
      - alert: RingmasterDiskFillsUp
        expr: predict_linear(ringmaster_disk_free_bytes[6h], 24 * 3600) < ringmaster_disk_reserve_bytes and ringmaster_disk_free_bytes < 0.4 * ringmaster_disk_size_bytes
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'At this rate, the disk of {{ $labels.instance }} is full within a day'
          description: Free space, enlarge the disk or add nodes. 'ringmaster partitions -o wide' shows the size of each partition.
      - alert: RingmasterWriteQueueFull
        expr: ringmaster_storage_queue_ratio > 0.8
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has more writes than its disk takes'
          description: Reduce the load or add nodes. The node rejects calls when the queue is full.
      - alert: RingmasterDeadLetters
        expr: sum by (job, instance) (rate(ringmaster_dead_letters_total[5m])) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot deliver messages to other nodes'
          description: Run 'ringmaster members'. A node is down, or the network between the nodes loses connections.
      - alert: RingmasterPartitionsBlocked
        expr: max by (job) (ringmaster_partitions_blocked) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Partitions whose master does not serve: {{ $value }}'
          description: Run 'ringmaster status' for the reason.
      - alert: RingmasterEngineStopped
        expr: ringmaster_supervisor_stopped > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} stopped a part of its engine, so some calls fail'
          description: Find the cause in the node's log, then restart the node.
      - alert: RingmasterActorsRefused
        expr: max by (job) (ringmaster_actors_refused) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Actors that a newer behavior version wrote: {{ $value }}'
          description: Run 'ringmaster status' for their kind, and deploy the version that it names.
      - alert: RingmasterKindsRefused
        expr: max by (job) (ringmaster_kinds_refused) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Kinds whose calls fail because the nodes run different programs: {{ $value }}'
          description: Run 'ringmaster status' for the kinds and nodes, and run the same program on all nodes.
      - alert: RingmasterTimeAhead
        expr: max by (job) (ringmaster_actor_time_ahead_seconds) >= 60
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'The time of actors is {{ $value | humanizeDuration }} ahead of the clocks'
          description: Check the clocks of the nodes, then run 'ringmaster status' for the fix.
      - alert: RingmasterWorkFailing
        expr: max by (job, type) (ringmaster_failing_work) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Failing work of the type {{ $labels.type }}: {{ $value }}'
          description: Run 'ringmaster failing'. Fix the handler, or discard the work.
      - alert: RingmasterTasksFailing
        expr: >-
          sum by (job, kind, task) (rate(ringmaster_task_attempts_total{outcome=~"failed|timed_out"}[10m]))
          > sum by (job, kind, task) (rate(ringmaster_task_attempts_total{outcome="succeeded"}[10m]))
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Most attempts of the task {{ $labels.kind }}.{{ $labels.task }} fail'
          description: Run 'ringmaster tasks --state retrying' for their errors.
      - alert: RingmasterRunsParked
        expr: max by (job, kind) (ringmaster_workflow_runs{status="parked"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Parked runs of the workflow {{ $labels.kind }}: {{ $value }}'
          description: Run 'ringmaster status' for the step and the reason, and deploy code that fits.
      - alert: RingmasterRunsCompensating
        expr: max by (job, kind) (ringmaster_workflow_runs{status="compensating"}) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: 'Runs of the workflow {{ $labels.kind }} have been compensating for an hour: {{ $value }}'
          description: Run 'ringmaster workflow list KIND --status compensating'. Remove the cause of the errors, or skip the compensations.
      - alert: RingmasterTasksWaiting
        expr: sum by (job, kind, task) (ringmaster_tasks{state="waiting"}) > 0 unless on (job) ringmaster_work_paused{work="tasks"} == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'Tasks {{ $labels.kind }}.{{ $labels.task }} that wait to start: {{ $value }}'
          description: Run 'ringmaster tasks'. They arrive faster than they end; raise their concurrency limit or add nodes.
      - alert: RingmasterWorkPaused
        expr: max by (job, work) (ringmaster_work_paused) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: 'All {{ $labels.work }} are paused'
          description: Run 'ringmaster resume', unless the cluster is a copy that must not act.
      - alert: RingmasterTimersOverdue
        expr: max by (job) (ringmaster_timers_overdue) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Overdue timers: {{ $value }}'
          description: Run 'ringmaster status' for their kinds. Their handlers fail or are too slow.
      - alert: RingmasterSendsStalled
        expr: max by (job) (ringmaster_sends_stalled) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Stalled sends: {{ $value }}'
          description: Run 'ringmaster status' for the kinds of their receivers, which fail, are too slow or have no master.
      - alert: RingmasterTopicsFull
        expr: max by (job) (max_over_time(ringmaster_topics_full[1m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Full topics: {{ $value }}'
          description: Calls that publish to them are refused. Run 'ringmaster topics' for their names, and 'ringmaster topics NAME' for the subscribers.
      - alert: RingmasterTopicLagging
        expr: max by (job) (max_over_time(ringmaster_topic_lag_messages[1m])) > 10000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'A topic keeps {{ $value }} messages for a slow or failing subscriber'
          description: Run 'ringmaster topics' for its name, and 'ringmaster topics NAME' for the subscriber.
      - alert: RingmasterActorsLocked
        expr: sum by (job) (ringmaster_actors_locked) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'Actors that are locked by stalled transactions: {{ $value }}'
          description: Run 'ringmaster status' for their names and the partitions that they wait for. Calls to these actors fail.
      - alert: RingmasterActorsFailing
        expr: sum by (job) (ringmaster_actors_failing) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'Failing actors: {{ $value }}'
          description: Run 'ringmaster status' for their names. The stacks are in the log of their node.
      - alert: RingmasterSubscriptionStopped
        expr: sum by (job, subscription) (ringmaster_subscription_stopped_partitions) > 0 unless on (job) ringmaster_work_paused{work="subscriptions"} == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'Subscription {{ $labels.subscription }} is stalled or paused, and its unread events can expire'
          description: Run 'ringmaster subscription show NAME'. Fix its endpoint, skip the failing events, or resume it.
      - alert: RingmasterSubscriptionFailing
        expr: sum by (job, subscription) (ringmaster_subscription_failing_events) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Failing events of subscription {{ $labels.subscription }}: {{ $value }}'
          description: Run 'ringmaster subscription show NAME' for the errors. Later events of the same actors wait.
      - alert: RingmasterBackupOverdue
        expr: max by (job) (ringmaster_backup_age_seconds and ringmaster_backup_overdue == 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: 'No good backup for {{ $value | humanizeDuration }}'
          description: Run 'ringmaster backup schedule show' for the cause. Fix it, then run 'ringmaster backup schedule run'.
      - alert: RingmasterBackupFailing
        expr: max by (job) (ringmaster_backup_consecutive_failures) >= 3
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'Failed backups in a row: {{ $value }}'
          description: Run 'ringmaster backup schedule show' for the cause. The cluster keeps retrying.
      - alert: RingmasterBackupPruneFailing
        expr: max by (job) (ringmaster_backup_prune_failing) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Old backups cannot be listed or deleted
          description: Run 'ringmaster backup schedule show' for the cause. Let the nodes list and delete in the location.
      - alert: RingmasterBackupDisplaced
        expr: max by (job) (ringmaster_backup_displaced) > 0
        labels: { severity: critical }
        annotations:
          summary: Another copy of the cluster uses the backup location
          description: This cluster writes no backups. Run 'ringmaster backup schedule show' for what to do.
      - alert: RingmasterArchiveBehind
        expr: max by (job) (ringmaster_archive_lag_seconds and ringmaster_archive_behind == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The recovery point is {{ $value | humanizeDuration }} old'
          description: Run 'ringmaster backup schedule show' for the cause. The nodes keep a limited log until they can archive it.
      - alert: RingmasterArchiveGap
        expr: max by (job) (ringmaster_archive_gap) > 0
        labels: { severity: warning }
        annotations:
          summary: The archive has a gap
          description: Run 'ringmaster backup schedule show'. A base backup closes the gap as soon as the location works.
      - alert: RingmasterPartitionsLost
        expr: max by (job) (ringmaster_partitions_lost) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Partitions without any replica: {{ $value }}'
          description: Run 'ringmaster recover plan'. New backups lack these partitions; keep the last complete one.
      - alert: RingmasterKindNotServed
        expr: max by (job) (ringmaster_kinds_not_served) > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Actors of a kind that no node serves are stored
          description: Run 'ringmaster status' for the kind. Delete its actors, or run a program that has it.
      - alert: RingmasterClockWrong
        expr: abs(ringmaster_clock_ahead_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'The clock of {{ $labels.instance }} is off by {{ $value | humanizeDuration }}'
          description: Check NTP on the node. Timers fire early or late.
      - alert: RingmasterAccessProblem
        expr: ringmaster_access_problems > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} reports {{ $labels.problem }}'
          description: Run 'ringmaster status'. It names the certificate, file or issuer, and the fix.
      - alert: RingmasterCertificateExpires
        expr: ringmaster_certificate_expiry_timestamp_seconds - time() and ringmaster_certificate_warning_timestamp_seconds < time()
        labels: { severity: warning }
        annotations:
          summary: 'The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          description: Run 'ringmaster certs renew', or renew it at its issuer. Nodes use the new file without a restart.
      - alert: RingmasterNotScraped
        expr: absent(ringmaster_build_info)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Prometheus gets no metrics from any node
          description: Check that the nodes run and that the job for them is configured. With access control, Prometheus needs a token.
