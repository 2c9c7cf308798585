{{/*
The proxy PodTemplateSpec. Takes (dict "root" $ "shared" VALUES). With "shared", it renders the shared
proxy pod. Without it, it renders the template for dedicated proxies, in which the controller replaces
the scope, ServiceAccount, labels and drain time. That template's annotations are settings for the
controller, which removes them.

aether-proxy is a native sidecar: it writes the bootstrap before Envoy starts and stops after Envoy.
Envoy exits immediately on SIGTERM, so both containers wait in preStop until connections are drained.
/drained only waits, so a network client cannot start a drain.

Envoy answers its own liveness probe, so a failure of aether-proxy never restarts it. It answers only
after its first configuration, which can take as long as a controller outage, so the startup probe
has no practical limit. The liveness probe's grace period cuts the preStop hook short.

The liveness probes have long timeouts and low thresholds, because a process on a busy node answers late.
*/}}
{{- define "aether.proxyPod" -}}
{{- $shared := .shared }}
{{- with .root -}}
{{- $drain := .Values.sharedProxy.drain }}
{{- $grace := add $drain.timeoutSeconds 15 -}}
metadata:
  labels:
    {{- if $shared }}
    {{- include "aether.selector" (dict "root" . "component" "shared-proxy") | nindent 4 }}
    {{- with $shared.podLabels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- else }}
    app.kubernetes.io/name: aether
    {{- end }}
  {{- with $shared }}
  {{- with .podAnnotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- else }}
  annotations:
    config.aether.io/min-ready-seconds: {{ .Values.proxy.minReadySeconds | default 0 | quote }}
    config.aether.io/workers-from-cpu: {{ kindIs "invalid" .Values.proxy.envoy.concurrency | quote }}
  {{- end }}
spec:
  serviceAccountName: coxswain-shared-proxy
  automountServiceAccountToken: false
  enableServiceLinks: false
  terminationGracePeriodSeconds: {{ $grace }}
  securityContext: {{- include "aether.podSecurity" . | nindent 4 }}
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $shared }}
  {{- include "aether.scheduling" (dict "root" $.root "component" "shared-proxy" "at" .) | trim | nindent 2 }}
  {{- else }}
  nodeSelector: {{- include "aether.nodeSelector" dict | nindent 4 }}
  {{- end }}
  initContainers:
    - name: aether-proxy
      image: {{ include "aether.image" (dict "root" . "image" .Values.images.proxy) | quote }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      restartPolicy: Always
      args:
        - --scope=shared
        - --proxy-id=$(POD_NAME)
        - --discovery-endpoint=https://{{ include "aether.discoveryHost" . }}:{{ .Values.discovery.port }}
        - --discovery-bootstrap-endpoint=https://{{ include "aether.discoveryHost" . }}:{{ .Values.discovery.bootstrapPort }}
        - --discovery-trust-domain={{ .Values.discovery.trustDomain }}
        - --discovery-server-id={{ include "aether.controllerID" . }}
        - --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
        - --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
        - --xds-socket=/var/run/aether/xds.sock
        - --envoy-admin-socket=/var/run/aether/admin.sock
        - --envoy-bootstrap=/var/run/aether/envoy.json
        - --envoy-probe-bind-address=[$(POD_IP)]:8084
        - --envoy-memory-limit=$(ENVOY_MEMORY_LIMIT)
        {{- with .Values.proxy.envoy.maxConnections }}
        - --envoy-max-connections={{ int64 . }}
        {{- end }}
        {{- if ne (toString .Values.proxy.ipv6) "false" }}
        - --pod-ips=$(POD_IPS)
        {{- end }}
        - --last-good-dir=/var/run/aether/last-good
        - --inspect-port=8083
        - --metrics-bind-address=:8080
        - --health-probe-bind-address=:8082
        - --drain-socket=/var/run/aether/drain.sock
        - --drain-delay={{ $drain.delaySeconds }}s
        - --drain-timeout={{ $drain.timeoutSeconds }}s
        {{- if and .Values.otel.enabled .Values.otel.endpoint }}
        {{- include "aether.otelFlags" . | trim | nindent 8 }}
        {{- if .Values.otel.tls.caConfigMap }}
        - --otlp-ca-discovered
        {{- end }}
        {{- end }}
        {{- if include "aether.spireMesh" . }}
        - --spire-workload-socket=unix:///spiffe-workload-api/{{ base .Values.controller.spireWorkloadSocket }}
        - --spire-trust-domain={{ include "aether.spireMesh" . }}
        {{- end }}
        {{- if .Values.proxy.debug }}
        - --debug
        {{- end }}
      env:
        {{- include "aether.podEnvironment" . | nindent 8 }}
        - name: POD_IP
          valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
        - name: POD_IPS
          valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIPs}}
        # Without a limit, this is the node's allocatable memory.
        - name: ENVOY_MEMORY_LIMIT
          valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.memory, divisor: "1"}}
        {{- if (.Values.proxy.forwardProxy).url }}
        - {name: HTTPS_PROXY, value: {{ .Values.proxy.forwardProxy.url | quote }}}
        - {name: NO_PROXY, value: {{ join "," .Values.proxy.forwardProxy.noProxy | quote }}}
        {{- end }}
      ports:
        - {name: metrics, containerPort: 8080}
        - {name: health, containerPort: 8082}
      startupProbe:
        httpGet: {path: /startz, port: health}
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 60
      readinessProbe:
        httpGet: {path: /servingz, port: health}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 2
      livenessProbe:
        httpGet: {path: /healthz, port: health}
        periodSeconds: 10
        timeoutSeconds: 30
        failureThreshold: 2
      lifecycle:
        preStop:
          exec: {command: [/usr/local/bin/aether-proxy, drain, --drain-socket=/var/run/aether/drain.sock, --timeout={{ $grace }}s]}
      resources: {{- toYaml .Values.proxy.resources | nindent 8 }}
      securityContext: {{- include "aether.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - {name: run, mountPath: /var/run/aether}
        - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
        - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
        {{- if include "aether.spireMesh" . }}
        - {name: spire, mountPath: /spiffe-workload-api, readOnly: true}
        {{- end }}
  containers:
    - name: envoy
      image: {{ include "aether.image" (dict "root" . "image" .Values.images.envoy) | quote }}
      imagePullPolicy: {{ .Values.imagePullPolicy }}
      command:
        - envoy
        - --config-path
        - /var/run/aether/envoy.json
        - --log-level
        - {{ .Values.proxy.envoy.logLevel | quote }}
        {{- with include "aether.workers" .Values.proxy.envoy | int }}
        - --concurrency
        - {{ . | quote }}
        {{- end }}
        {{- /* A removed listener has no routes, so its HTTP/2 connections must end after their next response. */}}
        - --drain-strategy
        - immediate
        - --disable-hot-restart
        - --log-format-escaped
      env:
        {{- include "aether.podEnvironment" . | nindent 8 }}
      ports:
        - {name: envoy-probe, containerPort: 8084}
        {{- if (($shared).hostPorts).enabled }}
        {{- /* The controller's flag --host-port-gateway binds these container ports. */}}
        {{- with dig "http" 80 $shared.hostPorts | int }}
        - {name: http, containerPort: 9080, hostPort: {{ . }}, protocol: TCP}
        {{- end }}
        {{- with dig "https" 443 $shared.hostPorts | int }}
        - {name: https, containerPort: 9443, hostPort: {{ . }}, protocol: TCP}
        {{- end }}
        {{- end }}
      startupProbe:
        httpGet: {path: /healthz, port: envoy-probe}
        periodSeconds: 1
        timeoutSeconds: 10
        failureThreshold: 2147483647
      livenessProbe:
        httpGet: {path: /healthz, port: envoy-probe}
        periodSeconds: 5
        timeoutSeconds: 15
        failureThreshold: 2
        terminationGracePeriodSeconds: 1
      readinessProbe:
        httpGet: {path: /servingz, port: 8082}
        periodSeconds: 2
        timeoutSeconds: 2
        failureThreshold: 2
      lifecycle:
        preStop:
          httpGet: {path: /drained, port: 8082}
      resources: {{- toYaml .Values.proxy.envoy.resources | nindent 8 }}
      securityContext: {{- include "aether.containerSecurity" . | nindent 8 }}
      volumeMounts:
        - {name: run, mountPath: /var/run/aether}
  volumes:
    - name: run
      emptyDir: {medium: Memory}
    - name: discovery-token
      projected:
        sources:
          - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: 3600}
    - name: trust-bundle
      configMap: {name: coxswain-discovery-trust}
    {{- if include "aether.spireMesh" . }}
    - name: spire
      csi: {driver: csi.spiffe.io, readOnly: true}
    {{- end }}
{{- end }}
{{- end }}

{{/*
The number of Envoy workers, or 0 to let Envoy decide. Takes proxy.envoy. Package workload applies the
same rule to the resources of a dedicated Gateway.
*/}}
{{- define "aether.workers" -}}
{{- $resources := .resources | default dict }}
{{- if kindIs "invalid" .concurrency }}
{{- include "aether.cores" $resources.limits | int | default (include "aether.cores" $resources.requests | max 2) }}
{{- else }}
{{- .concurrency }}
{{- end }}
{{- end }}

{{/* The CPU quantity in a list of requests or limits, rounded up to whole cores. 0 if there is none. */}}
{{- define "aether.cores" -}}
{{- $cpu := get (. | default dict) "cpu" | toString }}
{{- divf (trimSuffix "m" $cpu) (hasSuffix "m" $cpu | ternary 1000 1) | ceil }}
{{- end }}
