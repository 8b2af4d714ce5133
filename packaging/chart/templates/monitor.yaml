{{- if .Values.podMonitor }}
{{- $labels := include "conductord.labels" (list . "member") }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {name: {{ quote .Release.Name }}, labels: {{ include "conductord.monitoringLabels" . }}}
spec:
  selector: {matchLabels: {{ $labels }}}
  podMetricsEndpoints:
    - port: metrics
      interval: 15s  # with older samples, a planned transfer can look like no leader or two sequencers
      {{- if and .Values.locks.secret (has .Values.locks.tlsMode (list "prefer" "require")) }}
      scheme: https
      # Prometheus dials the pod's IP address, which no certificate has. `secure init` gives each the name localhost.
      tlsConfig: {ca: {secret: {name: {{ quote .Values.locks.secret }}, key: ca.pem}}, serverName: localhost}
      {{- end }}
{{- end }}
