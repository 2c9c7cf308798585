{{- $c := dict "root" . "component" "shared-proxy" -}}
{{- $autoscaling := .Values.sharedProxy.autoscaling | default dict -}}
{{- $hostPorts := (.Values.sharedProxy.hostPorts).enabled -}}
{{- if and $hostPorts $autoscaling.enabled }}
{{- fail "sharedProxy.hostPorts runs one proxy on each node, which cannot be autoscaled: disable sharedProxy.autoscaling" }}
{{- end -}}
apiVersion: apps/v1
kind: {{ if $hostPorts }}DaemonSet{{ else }}Deployment{{ end }}
metadata:
  name: coxswain-shared-proxy
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
spec:
  {{- if $hostPorts }}
  minReadySeconds: {{ .Values.proxy.minReadySeconds | default 0 }}
  {{- /* Two pods on one node cannot have the same host port. */}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  {{- else }}
  {{- if not (or $autoscaling.enabled (kindIs "invalid" .Values.sharedProxy.replicas)) }}
  replicas: {{ .Values.sharedProxy.replicas }}
  {{- else }}
  {{- /* Removing the field from an existing Deployment would scale it to one pod. */}}
  {{- with lookup "apps/v1" "Deployment" .Release.Namespace "coxswain-shared-proxy" }}
  replicas: {{ .spec.replicas }}
  {{- end }}
  {{- end }}
  {{- with .Values.proxy.minReadySeconds }}
  minReadySeconds: {{ . }}
  progressDeadlineSeconds: {{ add . 600 }}
  {{- end }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  {{- end }}
  selector:
    matchLabels: {{- include "aether.selector" $c | nindent 6 }}
  template:
    {{- include "aether.proxyPod" (dict "root" . "shared" .Values.sharedProxy) | trim | nindent 4 }}
{{- if $autoscaling.enabled }}
{{- /* The defaults are repeated for helm upgrade --reuse-values, which omits newer values. */}}
{{- $min := $autoscaling.minReplicas | default 2 | int }}
{{- $max := $autoscaling.maxReplicas | default 10 | int }}
{{- if gt $min $max }}
{{- fail (printf "sharedProxy.autoscaling.minReplicas %d exceeds maxReplicas %d: raise the maximum" $min $max) }}
{{- end }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: coxswain-shared-proxy
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: coxswain-shared-proxy}
  minReplicas: {{ $min }}
  maxReplicas: {{ $max }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $autoscaling.targetCPUUtilizationPercentage | default 70 }}}
{{- end }}
