{{- /* Members that this revision adds or removes are not asked. */}}
{{- $running := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name | dig "spec" "replicas" .Values.replicas }}
{{- $hosts := list }}
{{- range until (min $running .Values.replicas | int) }}
{{- $hosts = append $hosts (include "conductord.host" (list $ .)) }}
{{- end }}
{{- $script := list "/bin/bash" "-c" (.Files.Get "files/upgrade-check.sh") "upgrade-check" }}
{{- $pod := include "conductord.commandPod" (list . "upgrade-check" (concat $script $hosts)) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ trunc 40 .Release.Name }}-upgrade-check-{{ sha256sum $pod | trunc 6 }}
  labels: {{ include "conductord.labels" (list . "upgrade-check") }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 0
  template:
    {{- nindent 4 $pod }}
