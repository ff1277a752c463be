# Tests when each alert in rules.yml fires and when it does not. Run: promtool test rules rules.test.yml
# Each value in a series lasts one minute: "1x4 0x55" is 1 for the first five minutes and then 0.
rule_files:
  - rules.yml

evaluation_interval: 15s

tests:
  - name: a healthy cluster raises no alerts
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader_known{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader_known{job="skep-manager", instance="m2:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader_known{job="skep-manager", instance="m3:9323"}'
        values: '1x60'
      - series: 'up{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'up{job="skep-manager", instance="m2:9323"}'
        values: '1x60'
      - series: 'up{job="skep-manager", instance="m3:9323"}'
        values: '1x60'
      - series: 'up{job="skep-worker", instance="w1:9324"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n1", address="n1:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n2", address="n2:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n3", address="n3:2377"}'
        values: '1x60'
      - series: 'skep_raft_term{job="skep-manager", instance="m1:9323"}'
        values: '3x60'
      - series: 'skep_raft_term{job="skep-manager", instance="m2:9323"}'
        values: '3x60'
      - series: 'skep_raft_term{job="skep-manager", instance="m3:9323"}'
        values: '3x60'
      - series: 'skep_raft_commit_index{job="skep-manager", instance="m1:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_commit_index{job="skep-manager", instance="m2:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_commit_index{job="skep-manager", instance="m3:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_applied_index{job="skep-manager", instance="m1:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_applied_index{job="skep-manager", instance="m2:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_applied_index{job="skep-manager", instance="m3:9323"}'
        values: '100+10x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.01"}'
        values: '0+60x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.1"}'
        values: '0+60x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="+Inf"}'
        values: '0+60x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.01"}'
        values: '0+60x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.1"}'
        values: '0+60x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="+Inf"}'
        values: '0+60x60'
      - series: 'skep_raft_proposals_total{job="skep-manager", instance="m1:9323", outcome="failed"}'
        values: '0x60'
      - series: 'skep_state_available_bytes{job="skep-manager", instance="m1:9323"}'
        values: '50e9x60'
      - series: 'skep_state_total_bytes{job="skep-manager", instance="m1:9323"}'
        values: '100e9x60'
      - series: 'skep_nodes{job="skep-manager", instance="m1:9323", state="ready"}'
        values: '4x60'
      - series: 'skep_nodes{job="skep-manager", instance="m1:9323", state="down"}'
        values: '0x60'
      - series: 'skep_tasks{job="skep-manager", instance="m1:9323", state="running"}'
        values: '3x60'
      - series: 'skep_tasks{job="skep-manager", instance="m1:9323", state="pending"}'
        values: '0x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="web"}'
        values: '3x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="web"}'
        values: '3x60'
      - series: 'skep_worker_session_connected{job="skep-worker", instance="w1:9324"}'
        values: '1x60'
      - series: 'skep_worker_session_ends_total{job="skep-worker", instance="w1:9324", cause="lost"}'
        values: '1x60'
      - series: 'skep_worker_virtual_ip_backends{job="skep-worker", instance="w1:9324", network="net", service="web"}'
        values: '3x60'
      - series: 'skep_worker_container_operations_total{job="skep-worker", instance="w1:9324", verb="start", outcome="ok"}'
        values: '0+1x60'
      - series: 'skep_worker_container_operations_total{job="skep-worker", instance="w1:9324", verb="start", outcome="failed"}'
        values: '0x60'
      - series: 'nodejs_eventloop_lag_p99_seconds{job="skep-manager", instance="m1:9323"}'
        values: '0.02x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 59m
        exp_samples: []

  - name: managers respond, but none is the leader
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x4 0x55'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader_known{job="skep-manager", instance="m2:9323"}'
        values: '1x4 0x55'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 4m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m30s
        exp_samples:
          - labels: 'ALERTS{alertname="SkepNoLeader", alertstate="firing", severity="critical"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 7m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepNoLeader", alertstate="firing", severity="critical"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepManagerWithoutLeader", alertstate="firing", severity="warning", job="skep-manager", instance="m2:9323"}'
            value: 1

  - name: no manager responds
    interval: 1m
    input_series:
      - series: 'up{job="skep-manager", instance="m1:9323"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepNoLeader", alertstate="firing", severity="critical"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepProcessDown", alertstate="firing", severity="warning", job="skep-manager", instance="m1:9323"}'
            value: 1

  - name: two leaders for longer than a leader change takes
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x9 1x50'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 9m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 12m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepTwoLeaders", alertstate="firing", severity="critical"}'
            value: 1

  - name: one of three managers is lost
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n1", address="n1:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n2", address="n2:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n3", address="n3:2377"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepManagerUnreachable", alertstate="firing", severity="warning", node_id="n3", address="n3:2377"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 6m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepManagerUnreachable", alertstate="firing", severity="warning", node_id="n3", address="n3:2377"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepQuorumAtRisk", alertstate="firing", severity="critical"}'
            value: 1

  - name: one of five managers is lost, so the cluster tolerates another failure
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n1", address="n1:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n2", address="n2:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n3", address="n3:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n4", address="n4:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n5", address="n5:2377"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepManagerUnreachable", alertstate="firing", severity="warning", node_id="n5", address="n5:2377"}'
            value: 1

  - name: a follower's view of the other managers is ignored
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n1", address="n1:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n2", address="n2:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m1:9323", node_id="n3", address="n3:2377"}'
        values: '1x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m3:9323", node_id="n1", address="n1:2377"}'
        values: '0x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m3:9323", node_id="n2", address="n2:2377"}'
        values: '0x60'
      - series: 'skep_raft_member_reachable{job="skep-manager", instance="m3:9323", node_id="n3", address="n3:2377"}'
        values: '1x60'
      - series: 'skep_nodes{job="skep-manager", instance="m3:9323", state="down"}'
        values: '2x60'
      - series: 'skep_nodes{job="skep-manager", instance="m1:9323", state="down"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples: []

  - name: a leader change does not reset an alert's timer
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x2 0x57'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x2 1x57'
      - series: 'skep_nodes{job="skep-manager", instance="m1:9323", state="down"}'
        values: '1x60'
      - series: 'skep_nodes{job="skep-manager", instance="m2:9323", state="down"}'
        values: '1x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 3m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepNodeDown", alertstate="firing", severity="warning", state="down"}'
            value: 1

  - name: one election per minute
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_term{job="skep-manager", instance="m1:9323"}'
        values: '1+1x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepLeaderChangesOften", alertstate="firing", severity="warning"}'
            value: 1

  - name: slow proposals and slow disks
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.5"}'
        values: '0+30x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="1"}'
        values: '0+60x60'
      - series: 'skep_raft_proposal_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="+Inf"}'
        values: '0+60x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.1"}'
        values: '0+30x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="0.25"}'
        values: '0+60x60'
      - series: 'skep_raft_log_write_duration_seconds_bucket{job="skep-manager", instance="m1:9323", le="+Inf"}'
        values: '0+60x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepProposalsSlow", alertstate="firing", severity="warning"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepLogWritesSlow", alertstate="firing", severity="warning", instance="m1:9323"}'
            value: 1

  - name: failing proposals
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_proposals_total{job="skep-manager", instance="m1:9323", outcome="failed"}'
        values: '0+60x60'
      - series: 'skep_raft_proposals_total{job="skep-manager", instance="m1:9323", outcome="applied"}'
        values: '0+600x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepProposalsFail", alertstate="firing", severity="warning"}'
            value: 1

  - name: one manager lags in applying entries, and another in receiving them
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_raft_commit_index{job="skep-manager", instance="m1:9323"}'
        values: '0+500x60'
      - series: 'skep_raft_applied_index{job="skep-manager", instance="m1:9323"}'
        values: '0+100x60'
      - series: 'skep_raft_commit_index{job="skep-manager", instance="m2:9323"}'
        values: '0+500x5 2500x54'
      - series: 'skep_raft_applied_index{job="skep-manager", instance="m2:9323"}'
        values: '0+500x5 2500x54'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples: []
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepApplyLag", alertstate="firing", severity="warning", job="skep-manager", instance="m1:9323"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepManagerBehind", alertstate="firing", severity="warning", job="skep-manager", instance="m2:9323"}'
            value: 1

  - name: a disk that is filling up
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_state_available_bytes{job="skep-manager", instance="m1:9323"}'
        values: '10x20 4x39'
      - series: 'skep_state_total_bytes{job="skep-manager", instance="m1:9323"}'
        values: '100x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepStateDiskFilling", alertstate="firing", severity="warning", job="skep-manager", instance="m1:9323"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepStateDiskFilling", alertstate="firing", severity="warning", job="skep-manager", instance="m1:9323"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepStateDiskFull", alertstate="firing", severity="critical", job="skep-manager", instance="m1:9323"}'
            value: 1

  - name: a worker that is up and has no session, and one that keeps losing it
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_worker_session_connected{job="skep-worker", instance="w1:9324"}'
        values: '0x60'
      - series: 'skep_worker_session_ends_total{job="skep-worker", instance="w2:9324", cause="lost"}'
        values: '0+1x60'
      - series: 'skep_worker_session_ends_total{job="skep-worker", instance="w3:9324", cause="redirected"}'
        values: '0+1x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 20m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepWorkerWithoutSession", alertstate="firing", severity="warning", job="skep-worker", instance="w1:9324"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepSessionsFlap", alertstate="firing", severity="warning", cause="lost", job="skep-worker", instance="w2:9324"}'
            value: 1

  - name: an overloaded process
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'nodejs_eventloop_lag_p99_seconds{job="skep-manager", instance="m1:9323"}'
        values: '0.4x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepEventLoopSlow", alertstate="firing", severity="warning", job="skep-manager", instance="m1:9323"}'
            value: 1

  - name: services with one task missing, all tasks missing, and no desired tasks
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="web"}'
        values: '3x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="db"}'
        values: '1x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="off"}'
        values: '0x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="web"}'
        values: '2x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="db"}'
        values: '0x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="off"}'
        values: '0x60'
      - series: 'skep_tasks{job="skep-manager", instance="m1:9323", state="pending"}'
        values: '2x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 2m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepServiceDown", alertstate="firing", severity="critical", service="db"}'
            value: 1
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepServiceDown", alertstate="firing", severity="critical", service="db"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepServiceDegraded", alertstate="firing", severity="warning", service="web"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepServiceDegraded", alertstate="firing", severity="warning", service="db"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepTasksPending", alertstate="firing", severity="warning", state="pending"}'
            value: 1

  - name: running tasks whose virtual IP has no backends
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="web"}'
        values: '3x60'
      - series: 'skep_service_tasks_desired{job="skep-manager", instance="m1:9323", service="api"}'
        values: '3x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="web"}'
        values: '3x60'
      - series: 'skep_service_tasks_running{job="skep-manager", instance="m1:9323", service="api"}'
        values: '3x60'
      - series: 'skep_worker_virtual_ip_backends{job="skep-worker", instance="w1:9324", network="net", service="web"}'
        values: '0x60'
      - series: 'skep_worker_virtual_ip_backends{job="skep-worker", instance="w2:9324", network="net", service="web"}'
        values: '0x60'
      - series: 'skep_worker_virtual_ip_backends{job="skep-worker", instance="w1:9324", network="net", service="api"}'
        values: '0x60'
      - series: 'skep_worker_virtual_ip_backends{job="skep-worker", instance="w2:9324", network="net", service="api"}'
        values: '3x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 5m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepServiceUnrouted", alertstate="firing", severity="critical", network="net", service="web"}'
            value: 1

  - name: an engine that fails half of all container starts
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m3:9323"}'
        values: '0x60'
      - series: 'skep_worker_container_operations_total{job="skep-worker", instance="w1:9324", verb="start", outcome="ok"}'
        values: '0+6x60'
      - series: 'skep_worker_container_operations_total{job="skep-worker", instance="w1:9324", verb="start", outcome="failed"}'
        values: '0+6x60'
      - series: 'skep_worker_container_operations_total{job="skep-worker", instance="w1:9324", verb="stop", outcome="ok"}'
        values: '0+6x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepEngineCallsFail", alertstate="firing", severity="warning", instance="w1:9324", verb="start"}'
            value: 1

  - name: history that did not reach the archive
    interval: 1m
    input_series:
      - series: 'skep_archive_dropped_total{job="skep-manager", instance="m1:9323", kind="logs"}'
        values: '0x20 40x20'
      - series: 'skep_archive_dropped_total{job="skep-manager", instance="m2:9323", kind="logs"}'
        values: '7x40'
      - series: 'skep_worker_archive_dropped_total{job="skep-worker", instance="w1:9324"}'
        values: '0x20 1x20'
    promql_expr_test:
      - expr: ALERTS{alertname="SkepArchiveDrops", alertstate="firing"}
        eval_time: 30m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepArchiveDrops", alertstate="firing", severity="warning", instance="m1:9323"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepArchiveDrops", alertstate="firing", severity="warning", instance="w1:9324"}'
            value: 1

  - name: a full network, an exhausted pool and an overlapping route, as reported by the leader
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x60'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x60'
      - series: 'skep_network_addresses_used_ratio{job="skep-manager", instance="m1:9323", network="front"}'
        values: '0.9x60'
      - series: 'skep_network_addresses_used_ratio{job="skep-manager", instance="m1:9323", network="back"}'
        values: '0.7x60'
      - series: 'skep_network_addresses_used_ratio{job="skep-manager", instance="m2:9323", network="back"}'
        values: '0.9x60'
      - series: 'skep_address_pool_subnets{job="skep-manager", instance="m1:9323", family="ipv4"}'
        values: '10x60'
      - series: 'skep_address_pool_subnets_used{job="skep-manager", instance="m1:9323", family="ipv4"}'
        values: '8x60'
      - series: 'skep_address_pool_subnets{job="skep-manager", instance="m1:9323", family="ipv6"}'
        values: '0x60'
      - series: 'skep_address_pool_subnets_used{job="skep-manager", instance="m1:9323", family="ipv6"}'
        values: '0x60'
      - series: 'skep_network_route_conflicts{job="skep-manager", instance="m1:9323", network="front"}'
        values: '2x60'
      - series: 'skep_network_route_conflicts{job="skep-manager", instance="m1:9323", network="back"}'
        values: '0x60'
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 10m
        exp_samples:
          - labels: 'ALERTS{alertname="SkepNetworkNearlyFull", alertstate="firing", severity="warning", network="front"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepAddressPoolNearlyUsedUp", alertstate="firing", severity="warning", family="ipv4"}'
            value: 1
          - labels: 'ALERTS{alertname="SkepNetworkOverlapsRoute", alertstate="firing", severity="warning", network="front"}'
            value: 1

  - name: a locked manager
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x10'
      - series: 'skep_manager_locked{job="skep-manager", instance="m1:9323"}'
        values: '0x10'
      - series: 'skep_manager_locked{job="skep-manager", instance="m2:9323"}'
        values: '1x10'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="SkepManagerLocked", instance="m2:9323"}'
            value: 1

  - name: certificates with 30 days, 3 days and no time left, and a node with a fault
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x120'
      - series: 'skep_manager_certificate_expiry_timestamp_seconds{job="skep-manager", instance="m1:9323"}'
        values: '259200x120'
      - series: 'skep_worker_certificate_expiry_timestamp_seconds{job="skep-worker", instance="w1:9324"}'
        values: '2592000x120'
      - series: 'skep_worker_certificate_expiry_timestamp_seconds{job="skep-worker", instance="w2:9324"}'
        values: '600x120'
      - series: 'skep_worker_faults{job="skep-worker", instance="w1:9324"}'
        values: '0x120'
      - series: 'skep_worker_faults{job="skep-worker", instance="w2:9324"}'
        values: '1x120'
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 90m
        exp_samples:
          - labels: '{alertname="SkepCertificateExpiring", instance="m1:9323"}'
            value: 1
          - labels: '{alertname="SkepCertificateExpired", instance="w2:9324"}'
            value: 1
          - labels: '{alertname="SkepNodeFault", instance="w2:9324"}'
            value: 1

  - name: failed and overdue backups, of which a follower's stale view does not count
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x10'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x10'
      - series: 'skep_volume_backup_failed{job="skep-manager", instance="m1:9323", volume="db"}'
        values: '1x10'
      - series: 'skep_volume_backup_failed{job="skep-manager", instance="m1:9323", volume="files"}'
        values: '0x10'
      - series: 'skep_volume_backup_failed{job="skep-manager", instance="m2:9323", volume="files"}'
        values: '1x10'
      - series: 'skep_volume_backup_overdue{job="skep-manager", instance="m1:9323", volume="files"}'
        values: '1x10'
      - series: 'skep_state_backup_failed{job="skep-manager", instance="m1:9323", cluster="default"}'
        values: '1x10'
      - series: 'skep_state_backup_overdue{job="skep-manager", instance="m1:9323", cluster="default"}'
        values: '1x10'
    promql_expr_test:
      - expr: count by (alertname, volume) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - labels: '{alertname="SkepVolumeBackupFailed", volume="db"}'
            value: 1
          - labels: '{alertname="SkepVolumeBackupOverdue", volume="files"}'
            value: 1
          - labels: '{alertname="SkepStateBackupFailed"}'
            value: 1
          - labels: '{alertname="SkepStateBackupOverdue"}'
            value: 1

  - name: certificates of routes that fail for long, or expire soon for their lifetime
    interval: 1m
    input_series:
      - series: 'skep_manager_leader{job="skep-manager", instance="m1:9323"}'
        values: '1x40'
      - series: 'skep_manager_leader{job="skep-manager", instance="m2:9323"}'
        values: '0x40'
      - series: 'skep_route_certificate_failed{job="skep-manager", instance="m1:9323", host="failing.test"}'
        values: '1x40'
      - series: 'skep_route_certificate_failed{job="skep-manager", instance="m1:9323", host="recovered.test"}'
        values: '1x20 0x20'
      - series: 'skep_route_certificate_failed{job="skep-manager", instance="m2:9323", host="recovered.test"}'
        values: '1x40'
      - series: 'skep_route_certificate_expiry_timestamp_seconds{job="skep-manager", instance="m1:9323", host="late.test"}'
        values: '1123200x40'
      - series: 'skep_route_certificate_lifetime_seconds{job="skep-manager", instance="m1:9323", host="late.test"}'
        values: '7776000x40'
      - series: 'skep_route_certificate_expiry_timestamp_seconds{job="skep-manager", instance="m1:9323", host="short.test"}'
        values: '172800x40'
      - series: 'skep_route_certificate_lifetime_seconds{job="skep-manager", instance="m1:9323", host="short.test"}'
        values: '518400x40'
      - series: 'skep_route_certificate_expiry_timestamp_seconds{job="skep-manager", instance="m1:9323", host="yearly.test"}'
        values: '1728000x40'
      - series: 'skep_route_certificate_lifetime_seconds{job="skep-manager", instance="m1:9323", host="yearly.test"}'
        values: '31536000x40'
    promql_expr_test:
      - expr: count by (alertname, host) (ALERTS{alertstate="firing", host!=""})
        eval_time: 35m
        exp_samples:
          - labels: '{alertname="SkepRouteCertificateFailing", host="failing.test"}'
            value: 1
          - labels: '{alertname="SkepRouteCertificateExpiring", host="late.test"}'
            value: 1
