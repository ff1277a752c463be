{{/* The prefix of resource names. */}}
{{- define "skep.name" -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{/* Pod selector labels. The argument contains the root context and the component: manager, worker or redis. */}}
{{- define "skep.selector" -}}
app.kubernetes.io/name: skep
app.kubernetes.io/instance: {{ .root.Release.Name }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{- define "skep.labels" -}}
{{ include "skep.selector" . }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version }}
{{- end }}

{{- define "skep.image" -}}
{{- $registry := required "image.registry is not set. Set it to the registry that holds the images skep/manager and skep/worker." (.root.Values.image).registry -}}
{{ $registry }}/skep/{{ .component }}:{{ (.root.Values.image).tag | default .root.Chart.AppVersion }}
{{- end }}

{{/* The address (host:port) that nodes join through. The name resolves to all managers of this chart. */}}
{{- define "skep.managerAddresses" -}}
{{- $own := printf "%s-manager.%s.svc:2377" (include "skep.name" .) .Release.Namespace -}}
{{ join "," ((.Values.existingCluster).managerAddresses | default (list $own)) }}
{{- end }}

{{/* The sidecar that joins the pod's manager or worker to the cluster. */}}
{{- define "skep.member" -}}
name: member
image: {{ include "skep.image" . }}
imagePullPolicy: {{ (.root.Values.image).pullPolicy | default "IfNotPresent" }}
command: [node, /run/member/member.mts]
resources:
  requests: { cpu: 10m, memory: 64Mi }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* The endpoint returns 503 while the process is unhealthy. A restart won't fix that, so only a hung one restarts. */}}
{{- define "skep.probes" -}}
readinessProbe:
  httpGet: { path: /healthz, port: metrics }
  periodSeconds: 5
  timeoutSeconds: 3
livenessProbe:
  httpGet: { path: /metrics, port: metrics }
  periodSeconds: 10
  timeoutSeconds: 5
  failureThreshold: 6
{{- end }}
