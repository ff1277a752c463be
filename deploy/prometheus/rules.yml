# Alerts for one cluster. They use the metrics in docs/reference/metrics.md, from the skep-manager and skep-worker jobs
# in prometheus.yml. "critical" needs action now, "warning" needs action today. rules.test.yml shows when each fires.
groups:
  # Every manager reports the cluster state, but only the leader's is current: a partitioned manager reports stale data.
  # These rules drop the instance label so that a leader change does not reset an alert's "for" timer.
  - name: skep-leader
    rules:
      - record: skep:nodes:count
        expr: max by (state) (skep_nodes and on (instance) skep_manager_leader == 1)
      - record: skep:tasks:count
        expr: max by (state) (skep_tasks and on (instance) skep_manager_leader == 1)
      - record: skep:service_tasks_desired:count
        expr: max by (service) (skep_service_tasks_desired and on (instance) skep_manager_leader == 1)
      - record: skep:service_tasks_running:count
        expr: max by (service) (skep_service_tasks_running and on (instance) skep_manager_leader == 1)
      - record: skep:raft_member_reachable:bool
        expr: max by (node_id, address) (skep_raft_member_reachable and on (instance) skep_manager_leader == 1)

  - name: skep-consensus
    rules:
      - alert: SkepNoLeader
        expr: (sum(skep_manager_leader) or vector(0)) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader.
          description: >-
            Running tasks continue, but the cluster accepts no changes and does not replace failed tasks. Make sure that
            a majority of the managers are running and can reach each other. Check "swarmctl node ls" on any manager,
            and the SkepProcessDown alert.
      - alert: SkepTwoLeaders
        expr: sum(skep_manager_leader) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} managers report that they are the leader.'
          description: >-
            A leader without a quorum steps down within two seconds, so either these managers belong to different
            clusters or one is hung. Compare skep_raft_term; the leader with the lower term cannot commit changes.
      - alert: SkepManagerWithoutLeader
        expr: skep_manager_leader_known == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} has no known leader.
          description: >-
            The manager is partitioned from the others, or the cluster has no leader. Check that the managers can reach
            each other on port 2377.
      - alert: SkepManagerLocked
        expr: skep_manager_locked == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Manager {{ $labels.instance }} is locked.
          description: It does not count towards the quorum. Run "swarmctl cluster unlock" on its machine.
      - alert: SkepManagerUnreachable
        expr: skep:raft_member_reachable:bool == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The leader cannot reach the manager at {{ $labels.address }}.
          description: >-
            The manager or the network path to it is down. Restart the manager, or remove it from the cluster if it is
            permanently lost.
      - alert: SkepQuorumAtRisk
        expr: >-
          sum(skep:raft_member_reachable:bool) < count(skep:raft_member_reachable:bool)
          and sum(skep:raft_member_reachable:bool) < floor(count(skep:raft_member_reachable:bool) / 2) + 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Only {{ $value }} managers are reachable. One more failure will cause a loss of quorum.
          description: Restore or replace the unreachable managers.
      - alert: SkepLeaderChangesOften
        expr: max(changes(skep_raft_term[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: There were {{ $value }} leader elections in the last 15 minutes.
          description: >-
            The leader is overloaded or its network is dropping packets. Check the SkepLogWritesSlow and
            SkepEventLoopSlow alerts for the managers.
      - alert: SkepProposalsSlow
        expr: >-
          histogram_quantile(0.99, sum by (le) (rate(skep_raft_proposal_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The p99 latency of Raft proposals is {{ $value | humanizeDuration }}.
          description: >-
            Each proposal must be written to disk by a majority of the managers. Check their disk latency and the
            network between them.
      - alert: SkepProposalsFail
        expr: sum(rate(skep_raft_proposals_total{outcome="failed"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize }} Raft proposals per second are failing.'
          description: The leader has lost quorum or is overloaded. Check its log for the cause.
      - alert: SkepLogWritesSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(skep_raft_log_write_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The p99 latency of Raft log writes on {{ $labels.instance }} is {{ $value | humanizeDuration }}.
          description: Move the state directory to a dedicated disk, or find out what else is writing to this disk.
      - alert: SkepApplyLag
        expr: skep_raft_commit_index - skep_raft_applied_index > 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Manager {{ $labels.instance }} has {{ $value }} committed entries that it has not applied.
          description: The manager's CPU is too slow or overloaded. Reduce the load on the machine, or give it more CPU.
      - alert: SkepManagerBehind
        expr: scalar(max(skep_raft_commit_index)) - skep_raft_commit_index > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The Raft log of {{ $labels.instance }} is {{ $value }} committed entries behind.
          description: >-
            The manager is too slow or cannot reach the leader, and cannot take over until it catches up. Check its load
            and its connection to the leader.
      - alert: SkepStateDiskFilling
        expr: skep_state_available_bytes / skep_state_total_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The state disk of {{ $labels.instance }} has {{ $value | humanizePercentage }} free space.
          description: A manager exits if it cannot write its Raft log. Free up space or enlarge the disk.
      - alert: SkepStateDiskFull
        expr: skep_state_available_bytes / skep_state_total_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The state disk of {{ $labels.instance }} has only {{ $value | humanizePercentage }} free space.
          description: A manager exits if it cannot write its Raft log. Free up space now.

  - name: skep-nodes
    rules:
      - alert: SkepProcessDown
        expr: up{job=~"skep-(manager|worker)"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} at {{ $labels.instance }} is not responding.'
          description: >-
            The process or its machine is down. Containers keep running when only the worker process is down. Check the
            machine and restart the process.
      - alert: SkepNodeDown
        expr: skep:nodes:count{state="down"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} nodes are down.'
          description: >-
            Their tasks were rescheduled on other nodes where capacity allowed. Run "swarmctl node ls" to see which
            nodes are down.
      - alert: SkepWorkerWithoutSession
        expr: skep_worker_session_connected == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: Worker {{ $labels.instance }} has no session with the leader.
          description: >-
            Its containers keep running, but the cluster considers the node down. Check that it can reach the managers
            on port 2377, and check its log for a rejected certificate.
      - alert: SkepNodeFault
        expr: skep_worker_faults > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Worker {{ $labels.instance }} reports a fault on its node.
          description: For details, check the worker's /healthz endpoint or run "swarmctl node inspect --pretty".
      # Certificates are renewed before the last fifth of their validity (18 of the default 90 days). If
      # --certificate-validity is below 35 days, lower the 7-day threshold to less than a fifth of it.
      - alert: SkepCertificateExpiring
        expr: >-
          skep_worker_certificate_expiry_timestamp_seconds - time() < 7 * 86400 > 0
          or skep_manager_certificate_expiry_timestamp_seconds - time() < 7 * 86400 > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate of {{ $labels.instance }} is overdue for renewal.
          description: Check the node's clock, and look for "certificate-not-renewed" in its log.
      - alert: SkepCertificateExpired
        expr: >-
          skep_worker_certificate_expiry_timestamp_seconds <= time()
          or skep_manager_certificate_expiry_timestamp_seconds <= time()
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.instance }} has expired.
          description: Check the node's clock. If the clock is correct, a worker must leave the cluster and rejoin.
      - alert: SkepSessionsFlap
        expr: increase(skep_worker_session_ends_total{cause="lost"}[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: Worker {{ $labels.instance }} lost its session {{ $value | humanize }} times in 15 minutes.
          description: >-
            Connections to the managers are being dropped, or the leader changes often. Check the network and the
            SkepLeaderChangesOften alert.
      - alert: SkepEventLoopSlow
        expr: nodejs_eventloop_lag_p99_seconds{job=~"skep-(manager|worker)"} > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The p99 event loop lag of {{ $labels.job }} at {{ $labels.instance }} is {{ $value | humanizeDuration }}.
          description: >-
            Raft ticks every 100 ms, so a manager with this much lag misses heartbeats. Reduce the load on the machine,
            or use a faster CPU.

  - name: skep-networks
    rules:
      - alert: SkepNetworkNearlyFull
        expr: >-
          max by (network) (skep_network_addresses_used_ratio and on (instance) skep_manager_leader == 1) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of the addresses in network {{ $labels.network }} are allocated.'
          description: >-
            When the addresses run out, new tasks cannot start. Move services to another network, or create a network
            with a larger subnet.
      - alert: SkepAddressPoolNearlyUsedUp
        expr: >-
          max by (family) (
          skep_address_pool_subnets_used / skep_address_pool_subnets and on (instance) skep_manager_leader == 1
          ) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of the subnets in the {{ $labels.family }} address pools are unavailable.
          description: >-
            When the subnets run out, new networks cannot get one. Add a pool with "swarmctl cluster update
            --default-addr-pool", and list the existing pools too. Run "swarmctl cluster inspect --pretty" to see which
            routes overlap the pools.
      - alert: SkepNetworkOverlapsRoute
        expr: max by (network) (skep_network_route_conflicts and on (instance) skep_manager_leader == 1) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} node routes overlap the subnet of network {{ $labels.network }}.'
          description: >-
            The affected nodes cannot reach either the network or the destination of the route. Run "swarmctl doctor
            network" to list the nodes and routes.

  - name: skep-services
    rules:
      - alert: SkepServiceDown
        expr: skep:service_tasks_running:count == 0 and on (service) skep:service_tasks_desired:count > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Service {{ $labels.service }} has no running tasks.
          description: Run "swarmctl service ps {{ $labels.service }}" to see why.
      - alert: SkepServiceDegraded
        expr: skep:service_tasks_running:count < on (service) skep:service_tasks_desired:count
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Service {{ $labels.service }} has fewer running tasks than desired ({{ $value }} running).
          description: Run "swarmctl service ps {{ $labels.service }}" to see why.
      - alert: SkepTasksPending
        expr: skep:tasks:count{state="pending"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} tasks are waiting to be scheduled.'
          description: >-
            No node has enough resources or satisfies the constraints. Run "swarmctl service ps" to see the reason.
      - alert: SkepServiceUnrouted
        expr: >-
          max by (network, service) (skep_worker_virtual_ip_backends) == 0
          and on (service) skep:service_tasks_running:count > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The virtual IP of service {{ $labels.service }} in network {{ $labels.network }} has no backends.
          description: The service has running tasks, but no worker routes traffic to them. Check the worker logs.
      - alert: SkepArchiveDrops
        expr: >-
          sum by (instance) (increase(skep_archive_dropped_total[15m])) > 0
          or sum by (instance) (increase(skep_worker_archive_dropped_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Events, audit records or task output on {{ $labels.instance }} did not reach the archive.
          description: Check the external archive, the managers' disks, and the node's connection to the leader.
      - alert: SkepEngineCallsFail
        expr: >-
          sum by (instance, verb) (rate(skep_worker_container_operations_total{outcome="failed"}[5m]))
          / sum by (instance, verb) (rate(skep_worker_container_operations_total[5m])) > 0.2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $value | humanizePercentage }} of "{{ $labels.verb }}" calls to the Docker Engine on
            {{ $labels.instance }} are failing.
          description: Check the logs of the worker and the Docker Engine.

  - name: skep-backups
    rules:
      - alert: SkepVolumeBackupFailed
        expr: max by (volume) (skep_volume_backup_failed and on (instance) skep_manager_leader == 1) == 1
        labels: { severity: warning }
        annotations:
          summary: The latest backup of volume {{ $labels.volume }} failed.
          description: Run "swarmctl volume backups {{ $labels.volume }}" to see why.
      - alert: SkepVolumeBackupOverdue
        expr: max by (volume) (skep_volume_backup_overdue and on (instance) skep_manager_leader == 1) == 1
        labels: { severity: critical }
        annotations:
          summary: A scheduled backup of volume {{ $labels.volume }} is more than six hours late.
          description: >-
            Run "swarmctl volume backups {{ $labels.volume }}" to see whether backups fail or never start, then
            "swarmctl volume backup {{ $labels.volume }}".
      - alert: SkepStateBackupFailed
        expr: max(skep_state_backup_failed and on (instance) skep_manager_leader == 1) == 1
        labels: { severity: warning }
        annotations:
          summary: The latest scheduled backup of the cluster's state failed.
          description: Run "swarmctl cluster inspect --pretty" to see why.
      - alert: SkepStateBackupOverdue
        expr: max(skep_state_backup_overdue and on (instance) skep_manager_leader == 1) == 1
        labels: { severity: critical }
        annotations:
          summary: A scheduled backup of the cluster's state is more than six hours late.
          description: Run "swarmctl cluster inspect --pretty" to see why, and "swarmctl cluster backup FILE" meanwhile.

  - name: skep-route-certificates
    rules:
      - alert: SkepRouteCertificateFailing
        expr: max by (host) (skep_route_certificate_failed and on (instance) skep_manager_leader == 1) == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The cluster cannot get or renew the certificate of {{ $labels.host }}.
          description: Run "swarmctl route ls" to see why.
      # A sixth of the lifetime is left, so half of the time for renewing it has passed.
      - alert: SkepRouteCertificateExpiring
        expr: >-
          max by (host) (
            (skep_route_certificate_expiry_timestamp_seconds - time()
              < clamp_max(skep_route_certificate_lifetime_seconds / 6, 14 * 86400))
            and on (instance) skep_manager_leader == 1
          )
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The certificate of {{ $labels.host }} expires soon, or has expired.
          description: >-
            Run "swarmctl route ls" to see why it was not renewed. If it comes from a secret, give the route a new one.
