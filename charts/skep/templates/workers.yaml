{{- if (.Values.workers).enabled }}
{{- $name := include "skep.name" . }}
{{- $worker := dict "root" . "component" "worker" }}
{{- $socket := required "workers.dockerSocket is not set. Set it to the path of the Docker Engine's socket." .Values.workers.dockerSocket }}
{{- $state := required "workers.stateDirectory is not set. Set it to a directory on the machine, such as /var/lib/skep." .Values.workers.stateDirectory }}
{{- $tokens := printf "%s-tokens" $name }}
{{- if (.Values.existingCluster).managerAddresses }}
{{- $tokens = required "existingCluster.tokenSecret is not set. Set it to the Secret that holds that cluster's worker token." (.Values.existingCluster).tokenSecret }}
{{- end }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}-worker
  labels: {{- include "skep.labels" $worker | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "skep.selector" $worker | nindent 6 }}
  template:
    metadata:
      labels: {{- include "skep.labels" $worker | nindent 8 }}
      annotations:
        checksum/member: {{ .Files.Get "files/member.ts" | sha256sum }}
    spec:
      automountServiceAccountToken: false
      {{- with (.Values.image).pullSecrets }}
      imagePullSecrets: {{- range . }}
        - name: {{ . }}
      {{- end }}
      {{- end }}
      # The worker configures the host network. It uses the host's PID namespace to reach container networks and
      # resolv.conf files, the engine's disk, and the host's nft and iptables.
      hostNetwork: true
      hostPID: true
      # The managers' addresses are cluster DNS names.
      dnsPolicy: ClusterFirstWithHostNet
      terminationGracePeriodSeconds: 15
      nodeSelector: {{- merge (dict "kubernetes.io/arch" "amd64") ((.Values.workers).nodeSelector | default dict) | toYaml | nindent 8 }}
      {{- with (.Values.workers).tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: worker
          image: {{ include "skep.image" $worker }}
          imagePullPolicy: {{ (.Values.image).pullPolicy | default "IfNotPresent" }}
          env:
            - { name: SKEP_STATE_DIR, value: {{ $state }} }
            - { name: SKEP_DOCKER_SOCKET, value: /run/engine.sock }
            - { name: SKEP_SECRETS_DIR, value: /run/skep-secrets }
            - { name: SKEP_LOG_LEVEL, value: {{ .Values.logLevel | default "info" }} }
            - name: SKEP_ADVERTISE_ADDRESS
              valueFrom: { fieldRef: { fieldPath: status.hostIP } }
          ports:
            - { name: metrics, containerPort: 9324, hostPort: 9324 }
          {{- include "skep.probes" . | nindent 10 }}
          resources: {{- (.Values.workers).resources | default dict | toYaml | nindent 12 }}
          securityContext:
            privileged: true
          volumeMounts:
            # Same path as on the host, because the engine resolves the worker's bind mounts there.
            - { name: state, mountPath: {{ $state }} }
            # In memory, like the host's /run.
            - { name: secrets, mountPath: /run/skep-secrets }
            - { name: run, mountPath: /run/skep }
            - { name: engine, mountPath: /run/engine.sock }
            # Kubernetes also changes iptables rules.
            - { name: iptables-lock, mountPath: /run/xtables.lock }
        - {{- include "skep.member" $worker | nindent 10 }}
          env:
            - { name: SKEP_STATE_DIR, value: {{ $state }} }
            - { name: MANAGER_ADDRESSES, value: {{ include "skep.managerAddresses" . | quote }} }
          volumeMounts:
            - { name: state, mountPath: {{ $state }}, readOnly: true }
            - { name: run, mountPath: /run/skep }
            - { name: member, mountPath: /run/member }
            - { name: tokens, mountPath: /run/tokens }
      volumes:
        - name: state
          hostPath: { path: {{ $state }}, type: DirectoryOrCreate }
        - name: secrets
          hostPath: { path: /run/skep-secrets, type: DirectoryOrCreate }
        - name: engine
          hostPath: { path: {{ $socket }}, type: Socket }
        - name: iptables-lock
          hostPath: { path: /run/xtables.lock, type: FileOrCreate }
        - name: run
          emptyDir: {}
        - name: member
          configMap: { name: {{ $name }}-member }
        - name: tokens
          secret:
            secretName: {{ $tokens }}
            # Do not expose the manager token to this pod.
            items: [{ key: worker, path: worker }]
            optional: true
{{- end }}
