{{- if not (.Values.existingCluster).managerAddresses }}
{{- $name := include "skep.name" . }}
{{- $manager := dict "root" . "component" "manager" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
spec:
  {{- with (.Values.managers).replicas }}
  replicas: {{ . }}
  {{- end }}
  serviceName: {{ $name }}-manager
  # With ordered startup, the first pod would wait for a quorum that cannot form yet.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "skep.selector" $manager | nindent 6 }}
  template:
    metadata:
      labels: {{- include "skep.labels" $manager | nindent 8 }}
      annotations:
        checksum/member: {{ .Files.Get "files/member.ts" | sha256sum }}
    spec:
      serviceAccountName: {{ $name }}-manager
      {{- with (.Values.image).pullSecrets }}
      imagePullSecrets: {{- range . }}
        - name: {{ . }}
      {{- end }}
      {{- end }}
      # The manager transfers leadership and stops within 10 s, or else forces its own exit.
      terminationGracePeriodSeconds: 15
      nodeSelector: {{- merge (dict "kubernetes.io/arch" "amd64") ((.Values.managers).nodeSelector | default dict) | toYaml | nindent 8 }}
      {{- with (.Values.managers).tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "skep.selector" $manager | nindent 14 }}
      containers:
        - name: manager
          image: {{ include "skep.image" $manager }}
          imagePullPolicy: {{ (.Values.image).pullPolicy | default "IfNotPresent" }}
          env:
            - { name: SKEP_STATE_DIR, value: /var/lib/skep }
            - { name: SKEP_LOG_LEVEL, value: {{ .Values.logLevel | default "info" }} }
          ports:
            - { name: cluster, containerPort: 2377 }
            - { name: docker-api, containerPort: 2376 }
            - { name: dashboard, containerPort: 2378 }
            - { name: metrics, containerPort: 9323 }
          {{- include "skep.probes" . | nindent 10 }}
          resources: {{- (.Values.managers).resources | default dict | toYaml | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: state, mountPath: /var/lib/skep }
            - { name: run, mountPath: /run/skep }
        - {{- include "skep.member" $manager | nindent 10 }}
          env:
            - { name: SKEP_STATE_DIR, value: /var/lib/skep }
            - { name: MANAGER_ADDRESSES, value: {{ include "skep.managerAddresses" . | quote }} }
            - name: POD_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - { name: OWN_ADDRESS, value: $(POD_NAME).{{ $name }}-manager.{{ .Release.Namespace }}.svc:2377 }
            - { name: ADDRESS_POOLS, value: {{ join "," (.Values.cluster).addressPools | quote }} }
            {{- with (.Values.cluster).reservedRange }}
            - { name: RESERVED_RANGE, value: {{ . | quote }} }
            {{- end }}
            - name: TOKEN_SECRET_URL
              value: https://kubernetes.default.svc/api/v1/namespaces/{{ .Release.Namespace }}/secrets/{{ $name }}-tokens
            - { name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt }
          volumeMounts:
            - { name: state, mountPath: /var/lib/skep, readOnly: true }
            - { name: run, mountPath: /run/skep }
            - { name: member, mountPath: /run/member }
      volumes:
        - name: run
          emptyDir: {}
        - name: member
          configMap: { name: {{ $name }}-member }
  volumeClaimTemplates:
    - metadata:
        name: state
      spec:
        accessModes: [ReadWriteOnce]
        {{- with ((.Values.managers).storage).className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ required "managers.storage.size is not set. Set it to the size of a manager's volume, such as 8Gi." ((.Values.managers).storage).size }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
spec:
  # DNS names for the pods, which must find each other before any of them is ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "skep.selector" $manager | nindent 4 }}
  ports:
    - { name: cluster, port: 2377, targetPort: cluster }
    - { name: docker-api, port: 2376, targetPort: docker-api }
    - { name: dashboard, port: 2378, targetPort: dashboard }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}-manager
  labels: {{- include "skep.labels" $manager | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "skep.selector" $manager | nindent 6 }}
{{- end }}
