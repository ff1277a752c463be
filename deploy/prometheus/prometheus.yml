# Scrapes every manager and worker of one cluster, and loads the alert rules. Paths are relative to this file.
#   prometheus --config.file=deploy/prometheus/prometheus.yml
# List the processes in targets/. Prometheus reloads those files when they change.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - rules.yml

# Where to send alerts. Without an Alertmanager, they appear only in the Prometheus web UI.
# alerting:
#   alertmanagers:
#     - static_configs:
#         - targets: ['127.0.0.1:9093']

scrape_configs:
  # The alert rules depend on these job names.
  - job_name: skep-manager
    file_sd_configs:
      - files: [targets/managers.yml]
  - job_name: skep-worker
    file_sd_configs:
      - files: [targets/workers.yml]
