{{- /* helm upgrade --reuse-values may omit any of these values. */ -}}
{{- $monitoring := .Values.monitoring | default dict }}
{{- $labels := include "aether.labels" (dict "root" .) | fromYaml }}
{{- $release := printf "release_namespace=%q" .Release.Namespace }}
{{- /* lookup finds nothing under helm template, which cannot know the cluster's CRDs. */}}
{{- range $value, $kind := dict "podMonitor" "PodMonitor" "prometheusRule" "PrometheusRule" }}
{{- if and (get $monitoring $value | default dict).enabled (not ($.Capabilities.APIVersions.Has (print "monitoring.coreos.com/v1/" $kind))) (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail (printf "monitoring.%s.enabled is true, but the cluster has no %s CRD (monitoring.coreos.com/v1): install the Prometheus Operator first, or set the value to false" $value $kind) }}
{{- end }}
{{- end }}
{{- if ($monitoring.podMonitor).enabled }}
{{- range $dedicated := include "aether.dedicated" . | empty | ternary (list false) (list false true) }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ ternary "aether-dedicated-proxies" "aether" $dedicated }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- merge (dict) $labels ($monitoring.podMonitor.labels | default dict) | toYaml | nindent 4 }}
spec:
  {{- if $dedicated }}
  {{- with include "aether.watched" $ | fromJsonArray }}
  namespaceSelector: {matchNames: {{ toJson . }}}
  {{- else }}
  namespaceSelector: {any: true}
  {{- end }}
  selector:
    matchLabels:
      app.kubernetes.io/component: dedicated-proxy
      app.kubernetes.io/managed-by: aether-controller
  {{- else }}
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: {{ $.Release.Name | quote }}
    matchExpressions:
      - {key: app.kubernetes.io/component, operator: In, values: [controller, shared-proxy, agent, registrar]}
  {{- end }}
  podMetricsEndpoints:
    # In proxy and agent pods, this page includes Envoy's statistics.
    - port: metrics
      path: /metrics
      {{- with $monitoring.podMonitor.interval }}
      interval: {{ . }}
      {{- end }}
      relabelings:
        - {action: replace, targetLabel: job, sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_component], replacement: aether-$1}
        - {action: replace, targetLabel: release_namespace, replacement: {{ $.Release.Namespace | quote }}}
        - {action: replace, targetLabel: node, sourceLabels: [__meta_kubernetes_pod_node_name]}
      {{- with $monitoring.podMonitor.metricRelabelings }}
      metricRelabelings: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
{{- end }}
{{- if ($monitoring.prometheusRule).enabled }}
{{- $epoch := toDate "2006-01-02T15:04:05Z07:00" "1970-01-01T00:00:00Z" }}
{{- /* Only the certificate that Helm generates is long-lived. The others are renewed, perhaps hourly. */}}
{{- $webhookSeconds := eq (include "aether.webhookCertificate" .) "helm" | ternary "30 * 86400" "0" }}
{{- $alerts := .Files.Get "files/alerts.yaml" | replace "${RELEASE}" $release | replace "${NAMESPACE}" .Release.Namespace
  | replace "${WORKLOAD_SVID_SECONDS}" (mustDateModify (ternary (.Values.spire.svidTtl | default "1h") .Values.discovery.svidTtl .Values.spire.enabled) $epoch | unixEpoch)
  | replace "${SVID_SECONDS}" (mustDateModify .Values.discovery.svidTtl $epoch | unixEpoch) | replace "${WEBHOOK_SECONDS}" $webhookSeconds | fromYamlArray }}
{{- $disabled := $monitoring.prometheusRule.disabledAlerts | default list }}
{{- /* Omit the alerts about missing pods for components that the values disable. */}}
{{- if and (eq (toString .Values.sharedProxy.replicas) "0") (not (.Values.sharedProxy.autoscaling).enabled) (not (.Values.sharedProxy.hostPorts).enabled) }}
{{- $disabled = append $disabled "AetherNoProxyServing" }}
{{- end }}
{{- if not (include "aether.dedicated" .) }}
{{- $disabled = append $disabled "AetherDedicatedGatewayDown" }}
{{- end }}
{{- if not (include "aether.mesh" .) }}
{{- $disabled = concat $disabled (list "AetherRegistrarDown" "AetherAgentsDown" "AetherNodeWithoutAgent") }}
{{- else if eq (toString (.Values.mesh.registrar).replicas) "0" }}
{{- $disabled = append $disabled "AetherRegistrarDown" }}
{{- end }}
{{- if or (not (include "aether.mesh" .)) .Values.spire.enabled }}
{{- $disabled = append $disabled "AetherMeshCertificatesNotRenewed" }}
{{- end }}
{{- $rules := list }}
{{- $unknown := $disabled }}
{{- range $alerts }}
{{- $unknown = without $unknown .alert }}
{{- if not (has .alert $disabled) }}
{{- $rules = append $rules (set . "labels" (merge (dict "release_namespace" $.Release.Namespace) ($monitoring.prometheusRule.alertLabels | default dict) .labels)) }}
{{- end }}
{{- end }}
{{- with $unknown }}
{{- fail (printf "monitoring.prometheusRule.disabledAlerts: no alert is named %s: correct or remove the name" (join ", " .)) }}
{{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: aether
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (dict) $labels ($monitoring.prometheusRule.labels | default dict) | toYaml | nindent 4 }}
spec:
  groups:
    - name: aether
      rules: {{- toYaml $rules | nindent 8 }}
{{- end }}
{{- if ($monitoring.dashboard).enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: aether-dashboard
  namespace: {{ .Release.Namespace }}
  labels: {{- merge (dict) $labels ($monitoring.dashboard.labels | default dict) (dict "grafana_dashboard" "1") | toYaml | nindent 4 }}
  {{- with $monitoring.dashboard.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  # Grafana's sidecar writes the dashboards of all releases to one directory.
  aether-{{ .Release.Namespace }}.json: |
    {{- .Files.Get "files/dashboard.json" | replace "${RELEASE}" (replace "\"" "\\\"" $release) | replace "${NAMESPACE}" .Release.Namespace
      | replace "${UID}" (sha256sum .Release.Namespace | trunc 12) | trim | nindent 4 }}
{{- end }}
