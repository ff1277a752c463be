{{- if (.Values.redis).enabled }}
{{- if (.Values.existingCluster).managerAddresses }}
{{- fail "redis.enabled needs the chart's own managers, because others cannot reach it. Unset it, or existingCluster." }}
{{- end }}
{{- $name := include "skep.name" . }}
{{- $redis := dict "root" . "component" "redis" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}-redis
  labels: {{- include "skep.labels" $redis | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $name }}-redis
  selector:
    matchLabels: {{- include "skep.selector" $redis | nindent 6 }}
  template:
    metadata:
      labels: {{- include "skep.labels" $redis | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      {{- with (.Values.image).pullSecrets }}
      imagePullSecrets: {{- range . }}
        - name: {{ . }}
      {{- end }}
      {{- end }}
      securityContext: { runAsNonRoot: true, runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
      containers:
        - name: redis
          image: {{ required "redis.image is not set. Set it to an image with redis-server, such as redis:8." .Values.redis.image | quote }}
          command: [redis-server, --dir, /data, --appendonly, 'yes', --requirepass, $(REDIS_PASSWORD)]
          env:
            - name: REDIS_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: {{ required "redis.passwordSecret is not set. Set it to the name of a Secret with the key \"password\"." .Values.redis.passwordSecret | quote }}
                  key: password
          ports:
            - { name: redis, containerPort: 6379 }
          readinessProbe:
            tcpSocket: { port: redis }
            periodSeconds: 5
          resources: {{- .Values.redis.resources | default dict | toYaml | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with (.Values.redis.storage).className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ required "redis.storage.size is not set. Set it to the size of Redis's volume, such as 8Gi." (.Values.redis.storage).size }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-redis
  labels: {{- include "skep.labels" $redis | nindent 4 }}
spec:
  selector: {{- include "skep.selector" $redis | nindent 4 }}
  ports:
    - { name: redis, port: 6379, targetPort: redis }
{{- end }}
