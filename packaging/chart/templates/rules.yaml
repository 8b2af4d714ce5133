{{- if .Values.prometheusRules }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: {{ quote .Release.Name }}, labels: {{ include "conductord.monitoringLabels" . }}}
spec:
  {{- .Files.Get "rules.yml" | nindent 2 }}
{{- end }}
