{{- $labels := include "conductord.labels" (list . "member") }}
{{- $peers := list }}
{{- range until (int .Values.replicas) }}
{{- $peers = append $peers (printf "%s-%d=http://%s:8547" $.Release.Name . (include "conductord.host" (list $ .))) }}
{{- end }}
{{- $options := dict
      "RAFT_SERVER_ID" "$(POD_NAME)" "RAFT_STORAGE_DIR" "/var/lib/conductord" "PEERS_RPC" (join "," $peers)
      "CONSENSUS_ADDR" "0.0.0.0" "CONSENSUS_PORT" "50050" "CONSENSUS_ADVERTISED" (printf "$(POD_NAME).%s:50050" .Release.Name)
      "RPC_ADDR" "0.0.0.0" "RPC_PORT" "8547" "METRICS_ENABLED" "true" "PAUSED_PERSIST" "true" "CONFIG" "/etc/conductord/conductord.toml" }}
{{- $limits := dict "HEALTHCHECK_INTERVAL" "1" "HEALTHCHECK_UNSAFE_INTERVAL" "12" "HEALTHCHECK_MIN_PEER_COUNT" "1" }}
{{- $options = merge $options (empty .Values.network | ternary $limits (dict "NETWORK" .Values.network)) }}
{{- if .Values.locks.secret }}
{{- $options = merge $options (dict
      "TLS_MODE" .Values.locks.tlsMode "AUTH_MODE" .Values.locks.authMode "TLS_CA" "/run/locks/ca.pem" "AUTH_FILE" "/run/locks/auth"
      "TLS_CERT" "/run/locks/$(POD_NAME).pem" "TLS_KEY" "/run/locks/$(POD_NAME).key") }}
{{- end }}
{{- range $name, $value := .Values.options }}
{{- $options = kindIs "invalid" $value | ternary (omit $options $name) (set $options $name $value) }}
{{- end }}
{{- /* Pods may have public addresses, and the Job has no token. In the file, `off` yields to every variable. */}}
{{- $config := .Values.config }}
{{- if not (or .Values.locks.secret (regexMatch `(?m)^[\s\["']*auth\b` $config)) }}
{{- $config = printf "auth.mode = \"off\"\n%s" $config }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ quote .Release.Name }}, labels: {{ $labels }}}
data:
  conductord.toml: {{ quote $config }}
---
apiVersion: v1
kind: Service
metadata: {name: {{ quote .Release.Name }}, labels: {{ $labels }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true  # a member becomes ready only after it has reached the others
  selector: {{ $labels }}
  ports: [{name: rpc, port: 8547}, {name: raft, port: 50050}, {name: metrics, port: 7300}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: {{ quote .Release.Name }}, labels: {{ $labels }}}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $labels }}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ quote .Release.Name }}, labels: {{ $labels }}}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ quote .Release.Name }}
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      {{- include "conductord.podMetadata" (list . "member" (dict "checksum/config" (sha256sum .Values.config))) | nindent 6 }}
    spec:
      {{- include "conductord.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      affinity:
        {{- empty .Values.affinity | ternary (include "conductord.apart" $labels) (toYaml .Values.affinity) | nindent 8 }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- end }}
      {{- with .Values.nodeContainers }}
      initContainers:
        {{- range . }}
        - {{ merge (dict "restartPolicy" "Always") . | toJson }}
        {{- end }}
      {{- end }}
      containers:
        - name: conductord
          image: {{ include "conductord.image" . }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          {{- include "conductord.confined" . | nindent 10 }}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- range .Values.env }}
            - {{ toJson . }}
            {{- end }}
            {{- range $name, $value := $options }}
            {{- /* YAML reads `off` without quotes as false. */}}
            {{- if and (has $name (list "TLS_MODE" "AUTH_MODE" "COMMIT_CHECK_HASH")) (eq (toString $value) "false") }}
            {{- $value = "off" }}
            {{- end }}
            - {name: OP_CONDUCTOR_{{ $name }}, value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}}
            {{- end }}
          {{- with .Values.envFrom }}
          envFrom: {{ toJson . }}
          {{- end }}
          ports: [{name: rpc, containerPort: 8547}, {name: raft, containerPort: 50050}, {name: metrics, containerPort: 7300}]
          livenessProbe: {httpGet: {path: /livez, port: 8547}, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: "/readyz?caught-up", port: 8547}, timeoutSeconds: 2, periodSeconds: 2}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/conductord}
            - {name: config, mountPath: /etc/conductord, readOnly: true}
            {{- if .Values.locks.secret }}
            - {name: locks, mountPath: /run/locks, readOnly: true}
            {{- end }}
            {{- if .Values.pluginVolume }}
            - {name: plugins, mountPath: /usr/local/lib/conductord/plugins, readOnly: true}
            {{- end }}
            {{- range .Values.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: config, configMap: {name: {{ quote .Release.Name }}}}
        {{- if .Values.locks.secret }}
        - {{ include "conductord.locksVolume" . }}
        {{- end }}
        {{- with .Values.pluginVolume }}
        - {{ merge (dict "name" "plugins") . | toJson }}
        {{- end }}
        {{- range concat (default list .Values.volumes) .Values.nodeVolumes }}
        - {{ toJson . }}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size }}}}
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
    {{- range .Values.nodeVolumeClaims }}
    - {{ toJson . }}
    {{- end }}
