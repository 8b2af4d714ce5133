{{- /* No hook, so that `helm template | kubectl apply` runs it too. A Job cannot be changed, so each form has its own name. */}}
{{- if .Values.bootstrap }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "http://%s:8547" (include "conductord.host" (list $ .))) }}
{{- end }}
{{- $arguments := list "/usr/bin/tini" "--" "conductorctl" "bootstrap" "--wait=10m" }}
{{- $arguments = append $arguments (join "," $members | printf "--rpc=%s") }}
{{- if .Values.locks.secret }}
{{- $arguments = concat $arguments (list "--cert=/run/locks/ca.pem" "--token-file=/run/locks/operator") }}
{{- end }}
{{- $pod := include "conductord.commandPod" (list . "bootstrap" $arguments) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 40 .Release.Name }}-bootstrap-{{ .Release.Revision }}-{{ sha256sum $pod | trunc 6 }}
  labels: {{ include "conductord.labels" (list . "bootstrap") }}
spec:
  backoffLimit: 20
  template:
    {{- nindent 4 $pod }}
{{- end }}
