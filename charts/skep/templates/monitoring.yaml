{{- $name := include "skep.name" . }}
{{- $both := dict "root" . }}
# Exposes all managers and workers for scraping, each on its "metrics" port.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-metrics
  labels: {{- include "skep.labels" $both | nindent 4 }}
    skep-service: metrics
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "skep.selector" $both | nindent 4 }}
  ports:
    - { name: metrics, port: 9323, targetPort: metrics }
{{- if (.Values.monitoring).serviceMonitor }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ $name }}
  labels: {{- merge (include "skep.labels" $both | fromYaml) ((.Values.monitoring).labels | default dict) | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "skep.selector" $both | nindent 6 }}
      skep-service: metrics
  endpoints:
    - port: metrics
      relabelings:
        # The alert rules depend on these job names.
        - sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component]
          targetLabel: job
          replacement: skep-$1
{{- end }}
{{- if (.Values.monitoring).prometheusRule }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ $name }}
  labels: {{- merge (include "skep.labels" $both | fromYaml) ((.Values.monitoring).labels | default dict) | toYaml | nindent 4 }}
spec:
  {{- .Files.Get "files/rules.yml" | nindent 2 }}
{{- end }}
