{{/* With `helm upgrade --reuse-values` a newer key has no default, so every template must work without it. */}}

{{/* Takes (list ROOT ORDINAL). The short form of the name works in the release's namespace. */}}
{{- define "conductord.host" -}}
{{ (first .).Release.Name }}-{{ last . }}.{{ (first .).Release.Name }}
{{- end }}

{{- define "conductord.image" -}}
{{ .Values.image | default (print "conductord:" .Chart.AppVersion) | quote }}
{{- end }}

{{/* Takes (list ROOT COMPONENT). */}}
{{- define "conductord.labels" -}}
{app.kubernetes.io/name: conductord, app.kubernetes.io/instance: {{ quote (first .).Release.Name }}, app.kubernetes.io/component: {{ last . }}}
{{- end }}

{{- define "conductord.pod" -}}
enableServiceLinks: false
automountServiceAccountToken: false
securityContext:
  {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, fsGroupChangePolicy: OnRootMismatch, seccompProfile: {type: RuntimeDefault}}
{{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "priorityClassName" }}
{{- with get $.Values $key }}
{{ $key }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{/* Takes (list ROOT COMPONENT ANNOTATIONS). */}}
{{- define "conductord.podMetadata" -}}
labels: {{ merge (include "conductord.labels" (slice . 0 2) | fromYaml) (default dict (first .).Values.podLabels) | toJson }}
annotations: {{ merge (last .) (default dict (first .).Values.podAnnotations) | toJson }}
{{- end }}

{{/* Takes the labels of the pods that should not share a host or a zone. */}}
{{- define "conductord.apart" -}}
podAntiAffinity:
  preferredDuringSchedulingIgnoredDuringExecution:
    - {weight: 100, podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {{ . }}}}}
    - {weight: 50, podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {{ . }}}}}
{{- end }}

{{/* Takes (list ROOT COMPONENT WORDS): a pod that runs a command once. The hook gets no Secret, which may not exist yet. */}}
{{- define "conductord.commandPod" -}}
{{- $root := first . -}}
metadata:
  {{- include "conductord.podMetadata" (list $root (index . 1) dict) | nindent 2 }}
spec:
  {{- include "conductord.pod" $root | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: {{ index . 1 }}
      image: {{ include "conductord.image" $root }}
      imagePullPolicy: {{ $root.Values.imagePullPolicy }}
      {{- include "conductord.confined" $root | nindent 6 }}
      command: {{ toJson (last .) }}
      terminationMessagePolicy: FallbackToLogsOnError
      {{- if and $root.Values.locks.secret (eq (index . 1) "bootstrap") }}
      volumeMounts: [{name: locks, mountPath: /run/locks, readOnly: true}]
  volumes: [{{ include "conductord.locksVolume" $root }}]
      {{- end }}
{{- end }}

{{- define "conductord.confined" -}}
securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "conductord.locksVolume" -}}
{name: locks, secret: {secretName: {{ quote .Values.locks.secret }}, defaultMode: 0440}}
{{- end }}

{{- define "conductord.monitoringLabels" -}}
{{ merge (include "conductord.labels" (list . "member") | fromYaml) (default dict .Values.monitoringLabels) | toJson }}
{{- end }}
