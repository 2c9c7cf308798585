{{/* Labels for every object in the chart. Takes (dict "root" $ "component" NAME); the component may be empty. */}}
{{- define "aether.labels" -}}
helm.sh/chart: {{ .root.Chart.Name }}-{{ .root.Chart.Version | replace "+" "_" }}
app.kubernetes.io/version: {{ .root.Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .root.Release.Service }}
app.kubernetes.io/name: aether
app.kubernetes.io/instance: {{ .root.Release.Name }}
{{- with .component }}
app.kubernetes.io/component: {{ . }}
{{- end }}
{{- end }}

{{/* Immutable selector labels for a component's pods. Takes the same argument as aether.labels. */}}
{{- define "aether.selector" -}}
app.kubernetes.io/name: aether
app.kubernetes.io/instance: {{ .root.Release.Name }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{/* An image reference. Takes (dict "root" $ "image" VALUES). */}}
{{- define "aether.image" -}}
{{- if .image.digest -}}
{{ .image.repository }}@{{ .image.digest }}
{{- else if .image.tag -}}
{{ .image.repository }}:{{ .image.tag }}
{{- else -}}
{{ include "aether.defaultImage" . }}
{{- end -}}
{{- end }}

{{/*
The reference of an image without a tag or digest. A packaged chart lists its pushed images in files/images.yaml.
As default values, their digests would override a user's tag, and helm upgrade --reuse-values would keep the old ones.
That flag also keeps aether.io, the default registry before 0.4.0, which does not belong to the project.
*/}}
{{- define "aether.defaultImage" -}}
{{- $repository := regexReplaceAll "^aether\\.io/" .image.repository "aether.invalid/" }}
{{- $reference := printf "%s:%s" $repository .root.Chart.AppVersion }}
{{- range (.root.Files.Get "files/images.yaml" | fromYaml).images }}
{{- if has $repository (list .repository (print "aether.invalid/" (base .repository))) }}
{{- $reference = printf "%s@%s" .repository .digest }}
{{- end }}
{{- end }}
{{- $reference }}
{{- end }}

{{/* The controller's SPIFFE ID, which proxies verify. */}}
{{- define "aether.controllerID" -}}
spiffe://{{ .Values.discovery.trustDomain }}/ns/{{ .Release.Namespace }}/sa/aether-controller
{{- end }}

{{/* The DNS name of the discovery Service. */}}
{{- define "aether.discoveryHost" -}}
coxswain-controller-discovery.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The webhook's Service name, DNS name and ValidatingWebhookConfiguration name. */}}
{{- define "aether.webhook" -}}
{{ .Release.Name }}-controller-webhook
{{- end }}
{{- define "aether.webhookHost" -}}
{{ include "aether.webhook" . }}.{{ .Release.Namespace }}.svc
{{- end }}
{{- define "aether.webhookConfiguration" -}}
{{ include "aether.webhook" . }}.{{ .Release.Namespace }}
{{- end }}

{{/* The source of the webhook certificate: helm, self or spire. Empty if the webhook is disabled. */}}
{{- define "aether.webhookCertificate" -}}
{{- if .Values.webhook.enabled }}
{{- ternary "spire" .Values.webhook.certificate .Values.spire.enabled }}
{{- end }}
{{- end }}

{{/* A name for a cluster-scoped object, unique to this release. Takes (dict "root" $ "name" NAME). */}}
{{- define "aether.clusterName" -}}
{{ .name }}:{{ .root.Release.Namespace }}
{{- end }}

{{/* The watched namespaces as JSON, including the release namespace. [] means all. */}}
{{- define "aether.watched" -}}
{{- if .Values.watchNamespaces }}
{{- append .Values.watchNamespaces .Release.Namespace | uniq | sortAlpha | toJson }}
{{- else }}
{{- "[]" }}
{{- end }}
{{- end }}

{{/* "true" if dedicated Gateways are enabled, otherwise empty. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.dedicated" -}}
{{- if ne (toString (.Values.dedicatedGateways).enabled) "false" }}true{{ end }}
{{- end }}

{{/* Telemetry export flags, one per line. Callers add the flag for the collector's CA. */}}
{{- define "aether.otelFlags" -}}
{{- with .Values.otel }}
{{- if .enabled }}
- --otel-enabled
{{- end }}
{{- with .endpoint }}
- --otlp-endpoint={{ . }}
{{- end }}
{{- if .tls.enabled }}
- --otlp-tls
{{- with .tls.serverName }}
- --otlp-server-name={{ . }}
{{- end }}
{{- end }}
{{- if .logs }}
- --logs-enabled
{{- end }}
- --trace-sample-rate={{ .traceSampleRate }}
{{- if .traceExport }}
- --trace-export
{{- end }}
{{- end }}
{{- end }}

{{/* Environment variables that identify the pod. apiVersion is explicit so that server-side apply sees no difference from the defaulted value. */}}
{{- define "aether.podEnvironment" -}}
- name: POD_NAME
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
- name: POD_NAMESPACE
  valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
# Identifies the pod in exported telemetry.
- {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
{{- end }}

{{/* The pod security context, which meets the "restricted" Pod Security Standard. */}}
{{- define "aether.podSecurity" -}}
{{- $values := .Values.podSecurity | default dict }}
{{- $assign := $values.assignIDs | default "auto" }}
{{- if eq $assign "auto" }}
{{- $assign = .Capabilities.APIVersions.Has "security.openshift.io/v1" | ternary "platform" "chart" }}
{{- end -}}
runAsNonRoot: true
{{- if eq $assign "chart" }}
{{- range $id := list "runAsUser" "runAsGroup" "fsGroup" }}
{{ $id }}: {{ dig $id 65532 $values | int64 }}
{{- end }}
{{- end }}
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The container security context, which meets the same standard. */}}
{{- define "aether.containerSecurity" -}}
allowPrivilegeEscalation: false
readOnlyRootFilesystem: true
capabilities: {drop: [ALL]}
{{- end }}

{{/* A node selector, as YAML. Takes a component's values. The scheduler ignores the operating system of images. */}}
{{- define "aether.nodeSelector" -}}
{{- merge (dict "kubernetes.io/os" "linux") (.nodeSelector | default dict) | toYaml }}
{{- end }}

{{/*
Scheduling settings for a component. Takes (dict "root" $ "component" NAME "at" VALUES). By default,
the pods of each revision spread across nodes where possible. There is no zone constraint, because
it would disable spreading on nodes that have no zone label.
*/}}
{{- define "aether.scheduling" -}}
nodeSelector: {{- include "aether.nodeSelector" .at | nindent 2 }}
{{- with include "aether.tolerations" . }}
tolerations: {{- . | nindent 2 }}
{{- end }}
{{- with .at.affinity }}
affinity: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .at.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
{{- $selector := dict "matchLabels" (include "aether.selector" . | fromYaml) }}
{{- $spread := .at.topologySpreadConstraints }}
{{- if not $spread }}
{{- $spread = list (dict "topologyKey" "kubernetes.io/hostname" "maxSkew" 1 "whenUnsatisfiable" "ScheduleAnyway" "matchLabelKeys" (list "pod-template-hash")) }}
{{- end }}
{{- if not (.at.hostPorts).enabled }}
topologySpreadConstraints:
  {{- range $spread }}
  - labelSelector: {{- toYaml $selector | nindent 6 }}
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}

{{/* Validates relationships between values that the schema cannot express. */}}
{{- define "aether.check" -}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "enabled is false, but Helm still installs the chart: add \"condition: %s.enabled\" to the parent chart's dependency, or remove the value" .Chart.Name) }}
{{- end }}
{{- with .Values.otel }}
{{- if not .enabled }}
{{- range $name := list "logs" "traceExport" }}
{{- if index $.Values.otel $name }}
{{- fail (printf "otel.%s has no effect while otel.enabled is false: set otel.enabled=true, or enable access logs or tracing in a MeshConfig instead" $name) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .traceExport (not .endpoint) }}
{{- fail "otel.traceExport needs otel.endpoint: set it to the collector's host:port" }}
{{- end }}
{{- if and .tls.enabled (not .endpoint) }}
{{- fail "otel.tls.enabled needs otel.endpoint: set it to the collector's host:port" }}
{{- end }}
{{- if and (not .tls.enabled) (or .tls.caConfigMap .tls.serverName) }}
{{- fail "otel.tls.caConfigMap or otel.tls.serverName is set and otel.tls.enabled is false: enable TLS or remove these values" }}
{{- end }}
{{- if and .tls.enabled (not .tls.serverName) (regexMatch "^([0-9.]+|\\[.*\\]):[0-9]+$" .endpoint) }}
{{- fail (printf "otel.endpoint %s is an IP address, but verifying the collector's certificate needs a host name: set otel.tls.serverName" .endpoint) }}
{{- end }}
{{- end }}
{{- with .Values.gatewayClass.parameters }}
{{- $watched := include "aether.watched" $ | fromJsonArray }}
{{- if and .namespace $watched (not (has .namespace $watched)) }}
{{- fail (printf "gatewayClass.parameters.namespace %s is not among watchNamespaces: add it, or move the GatewayParameters to a watched namespace" .namespace) }}
{{- end }}
{{- end }}
{{- with .Values.sharedProxy.drain }}
{{- if le (int .timeoutSeconds) (int .delaySeconds) }}
{{- fail (printf "sharedProxy.drain.timeoutSeconds %v is not longer than delaySeconds %v: raise the timeout, which includes the delay" .timeoutSeconds .delaySeconds) }}
{{- end }}
{{- end }}
{{- with .Values.discovery }}
{{- if eq (int .port) (int .bootstrapPort) }}
{{- fail (printf "discovery.port and discovery.bootstrapPort are both %v: use different ports" .port) }}
{{- end }}
{{- range $name, $port := dict "port" .port "bootstrapPort" .bootstrapPort }}
{{- if has (int $port) (list 8080 8082 8083 9443) }}
{{- fail (printf "discovery.%s %v is already used by the controller: choose a port other than 8080, 8082, 8083 and 9443" $name $port) }}
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.webhook.enabled (gt (len (include "aether.webhook" .)) 63) }}
{{- fail (printf "release name %s makes the webhook Service name %s longer than 63 characters: use a shorter release name, or set webhook.enabled=false" .Release.Name (include "aether.webhook" .)) }}
{{- end }}
{{- end }}
