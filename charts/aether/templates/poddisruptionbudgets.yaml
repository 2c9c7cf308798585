{{- $deployments := dict "aether-controller" (list "controller" .Values.controller) "coxswain-shared-proxy" (list "shared-proxy" .Values.sharedProxy) }}
{{- /* maxUnavailable needs a workload that can be scaled, and a drain skips the pods of a DaemonSet. */}}
{{- if (.Values.sharedProxy.hostPorts).enabled }}
{{- $_ := unset $deployments "coxswain-shared-proxy" }}
{{- end }}
{{- if include "aether.mesh" . }}
{{- include "aether.checkMesh" . }}
{{- $_ := set $deployments "aether-registrar" (list "registrar" .Values.mesh.registrar) }}
{{- end }}
{{- range $name, $of := $deployments }}
{{- $c := dict "root" $ "component" (first $of) }}
{{- with (last $of).podDisruptionBudget }}
{{- if .enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
spec:
  maxUnavailable: {{ .maxUnavailable }}
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {{- include "aether.selector" $c | nindent 6 }}
{{- end }}
{{- end }}
{{- end }}
