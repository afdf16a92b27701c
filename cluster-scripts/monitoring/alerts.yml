# Prometheus rules for Keelson. They expect the jobs keelson-store and keelson-api, and tell
# clusters apart by the label `cluster`; see prometheus.yml.
#
# critical: clients are affected, or the next failure will affect them. Wake an operator.
# warning: the cluster copes, but needs an operator within hours.

groups:
  - name: keelson-store
    rules:
      # One series per voting member: 1 if it knows a leader, 0 if it does not or is down.
      - record: keelson:voter_has_leader
        expr: |
          (etcd_server_has_leader{job="keelson-store"} or 0 * up{job="keelson-store"})
          unless last_over_time(etcd_server_is_learner{job="keelson-store"}[1d]) == 1

      - alert: KeelsonNotScraped
        expr: absent(up{job="keelson-store"})
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Prometheus has no target in the job keelson-store, so no store alert can fire.
          action: Check the job's name and its targets in the scrape configuration.

      - alert: KeelsonNoLeader
        expr: max by (cluster) (keelson:voter_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member that Prometheus reaches has a leader. Writes and linearizable reads fail.
          action: >-
            Start the stopped members and check the network between the peer ports. If a majority
            is lost for good, stop the survivors and run `keelson recover`.

      - alert: KeelsonQuorumAtRisk
        expr: |
          sum by (cluster) (keelson:voter_has_leader)
            == floor(count by (cluster) (keelson:voter_has_leader) / 2) + 1
          and min by (cluster) (keelson:voter_has_leader) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Only {{ $value }} voting members work. One more failure stops the cluster.
          action: Bring the missing members back or replace them. Restart no other member until then.

      - alert: KeelsonMemberDown
        expr: up{job="keelson-store"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.instance }} does not answer scrapes.
          action: >-
            Read its log, and start it if it has stopped. If its data is gone, run
            `keelson member rejoin` first.

      - alert: KeelsonMemberCutOff
        expr: |
          etcd_server_has_leader{job="keelson-store"} == 0
          and on (cluster) etcd_server_has_leader{job="keelson-store"} == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.instance }} runs, but does not hear the leader that others have.
          action: Check the network and the certificates between its peer port and the others'.

      # The commit index is a minute old, because members are not scraped at the same moment.
      - alert: KeelsonMemberLagging
        expr: |
          etcd_server_proposals_applied_total{job="keelson-store"}
            < on (cluster) group_left ()
          max by (cluster) (etcd_server_proposals_committed_total{job="keelson-store"} offset 1m)
          and etcd_server_has_leader{job="keelson-store"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.instance }} is more than a minute behind, and so are its watches.
          action: Check its disk, its free space, its CPU and its link to the leader.

      - alert: KeelsonFrequentElections
        expr: |
          max by (cluster) (
            increase(etcd_server_leader_changes_seen_total{job="keelson-store"}[15m])
          ) > 4.5
        labels: { severity: warning }
        annotations:
          summary: The leader changed {{ $value | printf "%.0f" }} times in 15 minutes.
          action: >-
            Look for a slow disk, a starved CPU or packet loss on the former leaders. Between
            distant members, raise --election-timeout.

      - alert: KeelsonSlowDisk
        expr: |
          histogram_quantile(0.99,
            rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="keelson-store"}[5m])
          ) > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One log sync in 100 takes over {{ $value | humanizeDuration }} on {{ $labels.instance }}.
          action: Move other I/O off its disk, or give the log a faster device with --wal-dir.

      # Above the 80 % from which --auto-compaction-near-quota acts. A negative quota is unlimited.
      - alert: KeelsonQuotaNearlyFull
        expr: |
          max by (cluster) (
            etcd_mvcc_db_total_size_in_use_in_bytes{job="keelson-store"}
              / etcd_server_quota_backend_bytes{job="keelson-store"}
          ) > 0.85
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: History uses {{ $value | humanizePercentage }} of the quota. At 100% writes fail.
          action: >-
            Run `keelson compaction REVISION` and set --auto-compaction-retention. If live keys
            fill the quota, delete some or raise --quota-backend-bytes.

      - alert: KeelsonOutOfSpace
        expr: |
          max by (cluster, server_id) (
            etcd_debugging_server_alarms{job="keelson-store", alarm_type="NOSPACE"}
          )
        labels: { severity: critical }
        annotations:
          summary: Member {{ $labels.server_id }} raised NOSPACE. The cluster refuses writes that add data.
          action: >-
            Its log says whether the quota or the disk is full. Compact, delete keys or free disk
            space. The alarm then ends, or else run `keelson alarm disarm`.

      - alert: KeelsonDataDiverged
        expr: |
          max by (cluster, server_id) (
            etcd_debugging_server_alarms{job="keelson-store", alarm_type="CORRUPT"}
          )
        labels: { severity: critical }
        annotations:
          summary: Member {{ $labels.server_id }} has the CORRUPT alarm. Its data differs from its peers'.
          action: >-
            Keep the members' logs, and check that machine's memory and disk. The member sets its data
            aside and takes the majority's. If no majority agrees, writes stop: restore a backup.

      - alert: KeelsonTwoStores
        expr: |
          keelson_other_store_members{job="keelson-store"} > 0
        labels: { severity: critical }
        annotations:
          summary: Member {{ $labels.instance }} has met another store that claims it.
          action: >-
            Neither store changes the other. Compare them with `keelson status`, and choose one. If it
            has no leader, stop all members and run `keelson recover --apply` on its data. If it has
            one, stop the other's members, move their data away, and run `keelson member rejoin`.

      - alert: KeelsonDiskDamaged
        expr: |
          time() - (keelson_disk_damage_last_timestamp_seconds{job="keelson-store"} > 0) < 3600
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.instance }} found damaged data on its disk in the last hour.
          action: >-
            Check the device, and replace it if this repeats. The member repairs itself from its
            peers, and its log says how. A lone member may need a backup restored.

      - alert: KeelsonProposalsFailing
        expr: rate(etcd_server_proposals_failed_total{job="keelson-store"}[5m]) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | printf "%.1f" }} writes a second fail to commit through {{ $labels.instance }}.'
          action: Look for elections, a slow disk on a majority, or more writes than the cluster can take.

      # Other codes are the client's fault. Streams are left out, since they end with an error code
      # whenever a client or a member leaves.
      - alert: KeelsonRequestsFailing
        expr: |
          sum by (cluster, instance) (rate(grpc_server_handled_total{
            job="keelson-store", grpc_type="unary",
            grpc_code=~"Unavailable|DeadlineExceeded|ResourceExhausted|Internal|DataLoss|Unknown"
          }[5m]))
            / sum by (cluster, instance) (
              rate(grpc_server_handled_total{job="keelson-store", grpc_type="unary"}[5m])
            ) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the calls to member {{ $labels.instance }} fail.'
          action: >-
            See the codes on the dashboard. Unavailable points to a missing leader,
            ResourceExhausted to overload or a quota, and DeadlineExceeded to a slow disk.

      # The timestamp is 0 until the first backup, so this also fires if none ever succeeds.
      - alert: KeelsonBackupTooOld
        expr: |
          time() - max by (cluster) (keelson_backup_last_success_timestamp_seconds{job="keelson-store"})
            > 2 * max by (cluster) (keelson_backup_interval_seconds{job="keelson-store"})
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: No backup has succeeded for two intervals of the schedule.
          action: >-
            Take one now with `keelson snapshot save`. Then read the leader's log, and check that
            every member has --backup-to.

      - alert: KeelsonChangesNotSaved
        expr: |
          max by (cluster) (keelson_backup_unsaved_seconds{job="keelson-store"})
            > 30 + 2 * (max by (cluster) (keelson_backup_changes_interval_seconds{job="keelson-store"}) > 0)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'The changes of the last {{ $value | humanizeDuration }} are not saved in the backup.'
          action: The leader's log has the cause. Check the destination's space and credentials.

      - alert: KeelsonBackupFailing
        expr: sum by (cluster) (increase(keelson_backup_failures_total{job="keelson-store"}[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Attempts at a backup keep failing.
          action: The leader's log has the cause. Check the destination's space and credentials.

      - alert: KeelsonBackupDamaged
        expr: max by (cluster) (keelson_backup_damaged_files{job="keelson-store"}) > 0
        labels: { severity: critical }
        annotations:
          summary: 'Files of the backups that are damaged or missing: {{ $value }}.'
          action: >-
            `keelson status` names them. Run `keelson backup`, which saves the damaged data again, and
            then `keelson backup verify`. Check the disk or the bucket.

      # A new leader knows of no proof until its first round.
      - alert: KeelsonBackupNotProven
        expr: |
          time() - max by (cluster) (max_over_time(keelson_backup_last_proof_timestamp_seconds{job="keelson-store"}[2d]))
            > 14 * 86400
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: No backup of the store has been verified by a test restore in two weeks.
          action: Read the leader's log, and check that a backup fits backup-verify-budget.

  - name: keelson-claims
    rules:
      - alert: KeelsonClaimNotSaved
        expr: max by (cluster, namespace, persistentvolumeclaim) (keelson_claim_last_backup_timestamp_seconds{job="keelson-api"}) == 0
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: No intact backup has the claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }}.
          action: >-
            `keelson status` says why. If it needs none, annotate it with keelson.io/needs-no-backup=true.

      - alert: KeelsonClaimBackupTooOld
        expr: |
          time() - (max by (cluster, namespace, persistentvolumeclaim) (keelson_claim_last_backup_timestamp_seconds{job="keelson-api"}) > 0)
            > on (cluster) group_left () 2 * max by (cluster) (keelson_backup_interval_seconds{job="keelson-store"})
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has missed two backups of the schedule.
          action: Its Events and the leader's log have the cause. `keelson backup` takes one now.

      - alert: KeelsonClaimBackupDamaged
        expr: max by (cluster, namespace, persistentvolumeclaim) (keelson_claim_backup_damaged{job="keelson-api"}) > 0
        labels: { severity: critical }
        annotations:
          summary: The newest backup of the claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} cannot be restored.
          action: Run `keelson backup`, which saves the damaged data again, and then `keelson backup verify`.

      - alert: KeelsonClaimNotProven
        expr: |
          time() - max by (cluster, namespace, persistentvolumeclaim) (keelson_claim_last_proof_timestamp_seconds{job="keelson-api"}) > 14 * 86400
            and max by (cluster, namespace, persistentvolumeclaim) (keelson_claim_last_backup_timestamp_seconds{job="keelson-api"}) > 0
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: No backup of the claim {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has been verified by a test restore in two weeks.
          action: Run `keelson backup verify`, or raise backup-verify-budget above the size of its files.

  - name: keelson-control-plane
    rules:
      - alert: KeelsonApiDown
        expr: max by (cluster) (up{job="keelson-api"}) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No API server answers scrapes. Pods keep running, but nothing changes or heals.
          action: >-
            Try `kubectl get --raw /readyz`. If that works, check Prometheus' token and CA file;
            otherwise read the members' logs.

      - alert: KeelsonApiServerDown
        expr: up{job="keelson-api"} == 0 and on (cluster) up{job="keelson-api"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: API server {{ $labels.instance }} does not answer scrapes.
          action: Check that its member runs, and search its log for "the control plane ended".

      - alert: KeelsonControlPlaneRestarting
        expr: changes(process_start_time_seconds{job="keelson-api"}[30m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: The control plane of {{ $labels.instance }} restarted {{ $value }} times in 30 minutes.
          action: >-
            The member logs the cause with "the control plane ended". After a full heap or a
            SIGKILL, give the machine or the container more memory.

      - alert: KeelsonApiErrors
        expr: |
          sum by (cluster, instance) (rate(apiserver_request_total{job="keelson-api", code=~"5.."}[5m]))
            / sum by (cluster, instance) (rate(apiserver_request_total{job="keelson-api"}[5m])) > 0.05
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the requests to API server {{ $labels.instance }} fail.'
          action: >-
            Handle the store's alerts first. Then check admission webhooks, and
            `kubectl get apiservices` for extension servers that are down.

      # Lists grow with the cluster, and streams wait for pods. With fewer than 300 requests in
      # five minutes, the 99th percentile is only the slowest two or three.
      - alert: KeelsonApiSlow
        expr: |
          histogram_quantile(0.99, sum by (cluster, instance, le) (rate(
            apiserver_request_duration_seconds_bucket{job="keelson-api", verb!~"LIST|WATCH|CONNECT"}[5m]
          ))) > 1
            and sum by (cluster, instance) (rate(
              apiserver_request_duration_seconds_bucket{job="keelson-api", verb!~"LIST|WATCH|CONNECT", le="+Inf"}[5m]
            )) >= 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: One request in 100 takes over {{ $value | humanizeDuration }} on API server {{ $labels.instance }}.
          action: >-
            If only writes are slow, check the store's disks and admission webhooks. Otherwise
            check the control plane's CPU; it uses one core.

      - alert: KeelsonApiRejectingRequests
        expr: |
          sum by (cluster, instance) (
            rate(apiserver_flowcontrol_rejected_requests_total{job="keelson-api"}[5m])
          ) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: API server {{ $labels.instance }} is overloaded, and rejects {{ $value | printf "%.1f" }} requests a second.
          action: >-
            Its log names the user with "the Kubernetes API is overloaded". Slow that client down,
            or spread clients over more API servers.

      - alert: KeelsonComponentNotRunning
        expr: max by (cluster, name) (leader_election_master_status{job="keelson-api"}) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No control plane holds the Lease {{ $labels.name }}, so that component does no work.
          action: >-
            Check that the store accepts writes, and see the holder with
            `kubectl -n kube-system get leases`. If it is Kubernetes' own component, turn
            Keelson's off with --controllers or --scheduler.

      - alert: KeelsonControllerStuck
        expr: |
          keelson_controller_queue_depth{job="keelson-api"}
            > increase(keelson_controller_plans_total{job="keelson-api"}[5m])
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.controller }} has {{ $value }} keys queued, more than it handles in five minutes.'
          action: >-
            Look for a slow webhook or API server. To start over, end the control plane's process
            on {{ $labels.instance }}; its member restarts it.

      - alert: KeelsonPodsPending
        expr: sum by (cluster) (scheduler_pending_pods{job="keelson-api", queue!="active"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: For 15 minutes there have been pods that get no node; now {{ $value }}.
          action: >-
            `kubectl get events -A --field-selector reason=FailedScheduling` says why. Add nodes
            or volumes, or relax the pods' requests and constraints.

      - alert: KeelsonNodeNotReady
        expr: sum by (cluster) (node_collector_unhealthy_nodes_in_zone{job="keelson-api"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Nodes that are not ready: {{ $value }}.'
          action: >-
            Find them with `kubectl get nodes`, and check their agents, containerd and network.
            Delete the Node of a machine that is gone.

      - alert: KeelsonManyNodesLost
        expr: |
          sum by (cluster) (node_collector_unhealthy_nodes_in_zone{job="keelson-api"})
            / sum by (cluster) (node_collector_zone_size{job="keelson-api"}) >= 0.5
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the nodes are not ready.'
          action: >-
            Look for a common cause: the network to the API servers, expired certificates, or a
            zone that is down. Eviction slows or stops meanwhile, so pods may not be replaced.
