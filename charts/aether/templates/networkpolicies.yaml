{{- if .Values.networkPolicy.enabled }}
{{- $controller := dict "root" . "component" "controller" }}
{{- $proxy := dict "root" . "component" "shared-proxy" }}
{{- $agent := dict "root" . "component" "agent" }}
{{- $registrar := dict "root" . "component" "registrar" }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aether-controller
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $controller | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "aether.selector" $controller | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: stream, protocol: TCP}, {port: bootstrap, protocol: TCP}]
      {{- /* Clusters that share a root CA accept each other's SVIDs, so only local pods may connect. */}}
      {{- $local := empty (include "aether.etcd" .) | ternary list (list (dict "namespaceSelector" dict)) }}
      {{- with .Values.networkPolicy.discoveryFrom | default $local }}
      from: {{- toYaml . | nindent 8 }}
        # Replicas report their proxies to each other.
        - podSelector:
            matchLabels: {{- include "aether.selector" $controller | nindent 14 }}
        {{- if include "aether.mesh" $ }}
        {{- range list $agent $registrar }}
        - podSelector:
            matchLabels: {{- include "aether.selector" . | nindent 14 }}
        {{- end }}
        {{- end }}
      {{- end }}
    - ports: [{port: metrics, protocol: TCP}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- if .Values.webhook.enabled }}
    # Webhook calls come from API servers, which pod selectors cannot match.
    - ports: [{port: webhook, protocol: TCP}]
      {{- with .Values.networkPolicy.webhookFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
    # Allow probes on networks that apply policies to the kubelet.
    - ports: [{port: health, protocol: TCP}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: coxswain-shared-proxy
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $proxy | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "aether.selector" $proxy | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    # The internal ports to which Gateways' ports are mapped.
    - ports: [{port: 10000, endPort: 32767, protocol: TCP}, {port: 10000, endPort: 32767, protocol: UDP}
        {{- if (.Values.sharedProxy.hostPorts).enabled }}, {port: 9080, protocol: TCP}, {port: 9443, protocol: TCP}, {port: 9080, protocol: UDP}, {port: 9443, protocol: UDP}{{ end }}]
      {{- with .Values.networkPolicy.trafficFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    # The ports are numbers, because not every network plugin resolves the port names of a native sidecar.
    - ports: [{port: 8080, protocol: TCP}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: 8082, protocol: TCP}, {port: 8084, protocol: TCP}]
{{- if include "aether.mesh" . }}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aether-registrar
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $registrar | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "aether.selector" $registrar | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: stream, protocol: TCP}]
      from:
        - podSelector:
            matchLabels: {{- include "aether.selector" $agent | nindent 14 }}
    - ports: [{port: metrics, protocol: TCP}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: health, protocol: TCP}]
---
# Mesh traffic uses the addresses of the application pods, so this policy does not affect it.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: aether-agent
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $agent | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "aether.selector" $agent | nindent 6 }}
  policyTypes: [Ingress]
  # The ports are numbers, because not every network plugin resolves the port names of a native sidecar.
  ingress:
    - ports: [{port: 8080, protocol: TCP}]
      {{- with .Values.networkPolicy.metricsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports: [{port: 8082, protocol: TCP}, {port: 8084, protocol: TCP}]
{{- end }}
{{- end }}
