# Alerts for one cluster. They use the series of docs/reference/metrics.md, from the jobs skep-manager and
# skep-worker of prometheus.yml. "critical" wants somebody now, "warning" wants somebody today. rules.test.yml shows when each fires.
groups:
  # What the cluster holds is known to every manager, but only the leader's knowledge is current: a manager that was cut
  # off tells of the past. Without the instance a leader's change does not start an alert's wait anew.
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
          summary: No manager leads the cluster.
          description: >-
            Nothing can be changed, and what fails is not replaced; what runs goes on. A majority of the managers must
            run and reach each other: see "swarmctl node ls" on any of them, and SkepProcessDown.
      - alert: SkepTwoLeaders
        expr: sum(skep_manager_leader) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} managers take themselves for the leader.'
          description: >-
            A leader without a majority steps down within two seconds, so these belong to different clusters, or one of
            them hangs. Compare skep_raft_term: the leader with the lower term can change nothing.
      - alert: SkepManagerWithoutLeader
        expr: skep_manager_leader_known == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The manager {{ $labels.instance }} knows no leader.
          description: It is cut off from the others, or there is none. Check port 2377 between the managers.
      - alert: SkepManagerUnreachable
        expr: skep:raft_member_reachable:bool == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The leader does not reach the manager at {{ $labels.address }}.
          description: >-
            Its process or the network between them is down. Start it again, or, if it is gone for good, take it out of
            the cluster.
      - alert: SkepQuorumAtRisk
        expr: >-
          sum(skep:raft_member_reachable:bool) < count(skep:raft_member_reachable:bool)
          and sum(skep:raft_member_reachable:bool) < floor(count(skep:raft_member_reachable:bool) / 2) + 2
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: With {{ $value }} managers left, the loss of one more stops the cluster.
          description: Bring the missing managers back, or put others in their place.
      - alert: SkepLeaderChangesOften
        expr: max(changes(skep_raft_term[15m])) > 5
        labels: { severity: warning }
        annotations:
          summary: There were {{ $value }} elections within 15 minutes.
          description: >-
            The leader is too slow or its network loses too much. See SkepLogWritesSlow and SkepEventLoopSlow on the
            managers.
      - alert: SkepProposalsSlow
        expr: >-
          histogram_quantile(0.99, sum by (le) (rate(skep_raft_proposal_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: One change in a hundred takes {{ $value | humanizeDuration }} or longer.
          description: A change waits for the disks of a majority of the managers and the network between them.
      - alert: SkepProposalsFail
        expr: sum(rate(skep_raft_proposals_total{outcome="failed"}[5m])) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanize }} changes a second come to no outcome.'
          description: The leader lost its majority or is asked for more than it can take. Its log says which.
      - alert: SkepLogWritesSlow
        expr: >-
          histogram_quantile(0.99, sum by (instance, le) (rate(skep_raft_log_write_duration_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to make a write durable.
          description: Give the state directory a disk of its own, or find what else writes to this one.
      - alert: SkepApplyLag
        expr: skep_raft_commit_index - skep_raft_applied_index > 1000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has {{ $value }} changes that it knows and has not applied.'
          description: Its processor is too slow or too busy.
      - alert: SkepManagerBehind
        expr: scalar(max(skep_raft_commit_index)) - skep_raft_commit_index > 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The log of {{ $labels.instance }} lacks {{ $value }} committed changes.
          description: It does not keep up, or does not reach the leader. Until it does it is no use as a replacement.
      - alert: SkepStateDiskFilling
        expr: skep_state_available_bytes / skep_state_total_bytes < 0.15
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk with the state of {{ $labels.instance }} has {{ $value | humanizePercentage }} left.
          description: A manager that cannot write its log ends.
      - alert: SkepStateDiskFull
        expr: skep_state_available_bytes / skep_state_total_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk with the state of {{ $labels.instance }} has only {{ $value | humanizePercentage }} left.
          description: A manager that cannot write its log ends. Make room now.

  - name: skep-nodes
    rules:
      - alert: SkepProcessDown
        expr: up{job=~"skep-(manager|worker)"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} at {{ $labels.instance }} does not answer.'
          description: The process or its machine is down. Containers of a worker run on without their worker.
      - alert: SkepNodeDown
        expr: skep:nodes:count{state="down"} > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} nodes are down.'
          description: Their tasks were replaced elsewhere where there is room. "swarmctl node ls" names them.
      - alert: SkepWorkerWithoutSession
        expr: skep_worker_session_connected == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: The worker {{ $labels.instance }} has no session with the leader.
          description: >-
            Its containers run on, and the cluster takes it for down. Check that it reaches port 2377 of the managers,
            and its log for a refused certificate.
      - alert: SkepNodeFault
        expr: skep_worker_faults > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: The node of the worker {{ $labels.instance }} has a fault.
          description: Its /healthz and "swarmctl node inspect --pretty" say what is wrong.
      # Certificates are renewed with a fifth of their validity left, or earlier: 18 of the default 90 days. With a
      # --certificate-validity below 35 days, lower the 7 days to less than a fifth of it.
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
          description: Check the node's clock. If it is right, a worker must leave the cluster and join again.
      - alert: SkepSessionsFlap
        expr: increase(skep_worker_session_ends_total{cause="lost"}[15m]) > 5
        labels: { severity: warning }
        annotations:
          summary: The worker {{ $labels.instance }} lost its session {{ $value | humanize }} times within 15 minutes.
          description: The network to the managers loses connections, or the leader changes often.
      - alert: SkepEventLoopSlow
        expr: nodejs_eventloop_lag_p99_seconds{job=~"skep-(manager|worker)"} > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} at {{ $labels.instance }} is busy for {{ $value | humanizeDuration }} at a time.'
          description: Raft ticks every 100 ms. A manager this busy misses heartbeats. It needs a faster processor.

  - name: skep-networks
    rules:
      - alert: SkepNetworkNearlyFull
        expr: >-
          max by (network) (skep_network_addresses_used_ratio and on (instance) skep_manager_leader == 1) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Of the addresses of network {{ $labels.network }}, {{ $value | humanizePercentage }} are given.'
          description: >-
            Tasks that find no address wait. Move services to another network, or make one with a larger subnet.
      - alert: SkepAddressPoolNearlyUsedUp
        expr: >-
          max by (family) (
          skep_address_pool_subnets_used / skep_address_pool_subnets and on (instance) skep_manager_leader == 1
          ) >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'Of the subnets of the {{ $labels.family }} address pools, {{ $value | humanizePercentage }} are gone.'
          description: >-
            New networks will find no subnet. Give all pools that there should be with "swarmctl cluster update
            --default-addr-pool"; "swarmctl cluster inspect --pretty" names routes that are in the way.
      - alert: SkepNetworkOverlapsRoute
        expr: max by (network) (skep_network_route_conflicts and on (instance) skep_manager_leader == 1) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} routes of nodes overlap the subnet of network {{ $labels.network }}.'
          description: >-
            From those nodes either the network or what the route leads to is not reached. "swarmctl doctor network"
            names them.

  - name: skep-services
    rules:
      - alert: SkepServiceDown
        expr: skep:service_tasks_running:count == 0 and on (service) skep:service_tasks_desired:count > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No task of {{ $labels.service }} runs.
          description: '"swarmctl service ps {{ $labels.service }}" says why.'
      - alert: SkepServiceDegraded
        expr: skep:service_tasks_running:count < on (service) skep:service_tasks_desired:count
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.service }} runs fewer tasks than it should: {{ $value }}.'
          description: '"swarmctl service ps {{ $labels.service }}" says why.'
      - alert: SkepTasksPending
        expr: skep:tasks:count{state="pending"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} tasks wait for a node.'
          description: No node has the room or meets the constraints. "swarmctl service ps" says which is missing.
      - alert: SkepServiceUnrouted
        expr: >-
          max by (network, service) (skep_worker_virtual_ip_backends) == 0
          and on (service) skep:service_tasks_running:count > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The virtual address of {{ $labels.service }} in {{ $labels.network }} leads nowhere.
          description: Tasks of it run, and no worker has put one behind its address. Look into the workers' logs.
      - alert: SkepEngineCallsFail
        expr: >-
          sum by (instance, verb) (rate(skep_worker_container_operations_total{outcome="failed"}[5m]))
          / sum by (instance, verb) (rate(skep_worker_container_operations_total[5m])) > 0.2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value | humanizePercentage }} of "{{ $labels.verb }}" fail at the engine of {{ $labels.instance }}.'
          description: Look into the worker's and the Docker Engine's logs.
