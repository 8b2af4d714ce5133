{{- /* No hook, so that `helm template | kubectl apply` runs it too. A Job cannot be changed, so each form has its own name. */}}
{{- /* Up to version 0.10, the command would also restart a chain that an operator has stopped. A script guards it there, because
  every run of `helm template` counts as an installation. */}}
{{- $oldImage := regexMatch `:v?0\.([0-9]|10)\b` (include "conductord.image" .) }}
{{- if and .Values.bootstrap (or .Release.IsInstall (not $oldImage)) }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "http://%s:8547" (include "conductord.host" (list $ .))) }}
{{- end }}
{{- $arguments := list "/usr/bin/tini" "--" "conductorctl" "bootstrap" "--wait=10m" }}
{{- if $oldImage }}
{{- $arguments = list "/bin/bash" "-c" (.Files.Get "files/bootstrap.sh") "bootstrap" (toString (len $members)) }}
{{- end }}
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
