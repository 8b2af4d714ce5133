{{- /* A Service selects ready pods, but followers must be ready too, or a rolling update would stop. So a proxy finds the leader. */}}
{{- if .Values.leaderService.enabled }}
{{- $labels := include "conductord.labels" (list . "leader") }}
{{- $name := printf "%s-leader" .Release.Name }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}, labels: {{ $labels }}}
data:
  haproxy.cfg: |
    global
      maxconn 512
    resolvers cluster
      parse-resolv-conf
    listen leader
      mode tcp
      bind {{ default false .Values.leaderService.ipv6 | ternary ":::8547 v4v6" ":8547" }}
      timeout connect 2s
      timeout client 5m
      timeout server 5m
      option httpchk GET /leaderz
      default-server check inter 250ms rise 1 fall 2 on-marked-down shutdown-sessions resolvers cluster init-addr libc,none
      {{- range until (int .Values.replicas) }}
      server member-{{ . }} {{ include "conductord.host" (list $ .) }}.{{ $.Release.Namespace }}.svc.{{ $.Values.leaderService.clusterDomain }}:8547
      {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  replicas: {{ .Values.leaderService.replicas }}
  selector: {matchLabels: {{ $labels }}}
  template:
    metadata:
      {{- $settings := dict "members" (toString .Values.replicas) "ipv6" (toString .Values.leaderService.ipv6) }}
      {{- include "conductord.podMetadata" (list . "leader" $settings) | nindent 6 }}
    spec:
      {{- include "conductord.pod" . | nindent 6 }}
      affinity:
        {{- include "conductord.apart" $labels | nindent 8 }}
      containers:
        - name: haproxy
          image: {{ quote .Values.leaderService.image }}
          {{- include "conductord.confined" . | nindent 10 }}
          command: [haproxy, -db, -f, /etc/haproxy/haproxy.cfg]
          resources: {{ toJson .Values.leaderService.resources }}
          readinessProbe: {tcpSocket: {port: 8547}}
          volumeMounts: [{name: config, mountPath: /etc/haproxy, readOnly: true}]
      volumes: [{name: config, configMap: {name: {{ $name }}}}]
---
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}, labels: {{ $labels }}}
spec:
  {{- if .Values.leaderService.ipv6 }}
  ipFamilyPolicy: PreferDualStack
  {{- end }}
  selector: {{ $labels }}
  ports: [{name: rpc, port: 8547}]
{{- end }}
