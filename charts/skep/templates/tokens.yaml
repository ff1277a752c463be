{{- if not (.Values.existingCluster).managerAddresses }}
{{- $name := include "skep.name" . }}
{{- $manager := dict "root" . "component" "manager" }}
# Managers write the join tokens here. Like the managers' volumes, this Secret is kept on uninstall. While it contains
# tokens, no manager creates a new cluster.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-tokens
  labels: {{- include "skep.labels" $manager | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep
type: Opaque
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
rules:
  - apiGroups: ['']
    resources: [secrets]
    resourceNames: [{{ $name }}-tokens]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}-manager
subjects:
  - kind: ServiceAccount
    name: {{ $name }}-manager
    namespace: {{ .Release.Namespace }}
{{- end }}
