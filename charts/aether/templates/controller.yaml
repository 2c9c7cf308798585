{{- include "aether.check" . -}}
{{- $c := dict "root" . "component" "controller" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aether-controller
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
spec:
  replicas: {{ .Values.controller.replicas }}
  # Start the new pod before stopping the old one, so that proxies can always reach a controller.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "aether.selector" $c | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "aether.selector" $c | nindent 8 }}
        {{- with .Values.controller.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        # Restart the controller when the template changes, because it is read only at startup.
        checksum/proxy-template: {{ include "aether.proxyPod" (dict "root" .) | sha256sum }}
        {{- with .Values.controller.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: aether-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "aether.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- include "aether.scheduling" (merge (dict "at" .Values.controller) $c) | trim | nindent 6 }}
      containers:
        - name: aether-controller
          image: {{ include "aether.image" (dict "root" . "image" .Values.images.controller) | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args:
            - --release-namespace={{ .Release.Namespace }}
            - --release-name={{ .Release.Name }}
            - --gateway-class={{ .Values.gatewayClass.name }}
            {{- with .Values.watchNamespaces }}
            - --watch-namespaces={{ join "," . }}
            {{- end }}
            {{- if and .Values.meshConfig.createDefault (eq .Values.meshConfig.seeder "controller") }}
            - --seed-mesh-config
            {{- end }}
            - --shared-proxy-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance={{ .Release.Name }},app.kubernetes.io/component=shared-proxy
            {{- if include "aether.mesh" . }}
            - --mesh-enabled
            - --agent-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance={{ .Release.Name }},app.kubernetes.io/component=agent
            - --registrar-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance={{ .Release.Name }},app.kubernetes.io/component=registrar
            {{- end }}
            {{- if include "aether.detachAgents" . }}
            - --detach-draining-agents
            {{- end }}
            {{- with include "aether.startupTaint" . }}
            - --startup-taint={{ . }}
            {{- end }}
            - --proxy-template=/etc/aether/proxy-template/pod.yaml
            - --bind=0.0.0.0
            - --access-log=/dev/stdout
            - --ack-deadline={{ .Values.controller.ackDeadline }}
            {{- /* helm upgrade --reuse-values from an older chart omits this value, so the flag's default applies. */}}
            {{- if (.Values.sharedProxy.hostPorts).enabled }}
            {{- if not (or .Values.sharedProxy.hostPorts.gateway (.Values.ingress).enabled) }}
            {{- fail "sharedProxy.hostPorts has no Gateway: set sharedProxy.hostPorts.gateway, or ingress.enabled=true" }}
            {{- end }}
            - --host-port-gateway={{ .Values.sharedProxy.hostPorts.gateway | default (print .Release.Namespace "/aether-ingress") }}
            {{- end }}
            {{- if not (kindIs "invalid" .Values.sharedProxy.memoryPerNamespace) }}
            - --shared-proxy-memory={{ .Values.sharedProxy.memoryPerNamespace }}
            {{- end }}
            {{- if not (kindIs "invalid" .Values.sharedProxy.listenersPerNamespace) }}
            - --shared-proxy-listeners={{ int64 .Values.sharedProxy.listenersPerNamespace }}
            {{- end }}
            {{- if not (kindIs "invalid" .Values.sharedProxy.certificatesPerNamespace) }}
            - --shared-proxy-certificates={{ int64 .Values.sharedProxy.certificatesPerNamespace }}
            {{- end }}
            {{- if include "aether.mesh" . }}
            - --mesh-memory={{ include "aether.meshMemory" . }}
            {{- with .Values.mesh.defaultAccess }}
            - --mesh-default-access={{ . }}
            {{- end }}
            {{- if eq (toString .Values.mesh.allowPlaintextPorts) "false" }}
            - --mesh-forbid-plaintext-ports=true
            {{- end }}
            {{- with .Values.mesh.http }}
            - --mesh-http={{ . }}
            {{- end }}
            {{- with include "aether.excludedRuntimeClasses" . }}
            - --mesh-excluded-runtime-classes={{ . }}
            {{- end }}
            {{- end }}
            {{- if not (include "aether.dedicated" .) }}
            - --dedicated-gateways=false
            {{- end }}
            - --proxy-overlap={{ .Values.controller.proxyOverlap }}
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            {{- if .Values.webhook.enabled }}
            - --webhook-bind-address=:9443
            {{- if eq (include "aether.webhookCertificate" .) "helm" }}
            - --webhook-certificate-dir=/etc/aether/webhook-certificate
            {{- else }}
            - --webhook-server-name={{ include "aether.webhookHost" . }}
            - --webhook-configuration={{ include "aether.webhookConfiguration" . }}
            {{- end }}
            {{- end }}
            {{- if (.Values.rateLimitStore).address }}
            {{- $store := .Values.rateLimitStore }}
            - --rate-limit-store={{ $store.address }}
            - --rate-limit-store-tls={{ ne (toString $store.tls) "false" }}
            {{- with $store.secretName }}
            - --rate-limit-store-secret={{ . }}
            {{- end }}
            {{- with $store.timeout }}
            - --rate-limit-store-timeout={{ . }}
            {{- end }}
            {{- with $store.installation }}
            - --rate-limit-store-installation={{ . }}
            {{- end }}
            {{- end }}
            {{- include "aether.otelFlags" . | trim | nindent 12 }}
            {{- with .Values.otel.tls.caConfigMap }}
            - --otlp-ca-config-map={{ . }}
            {{- end }}
            {{- if .Values.spire.enabled }}
            - --spire-enabled
            - --spire-workload-socket={{ .Values.controller.spireWorkloadSocket }}
            {{- end }}
            {{- with include "aether.spireMesh" . }}
            - --spire-trust-domain={{ . }}
            {{- end }}
            {{- if .Values.controller.debug }}
            - --debug
            {{- end }}
          env:
            {{- include "aether.podEnvironment" . | nindent 12 }}
            - name: AETHER_MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}
            {{- with .Values.discovery }}
            - {name: COXSWAIN_DISCOVERY_CA_MODE, value: {{ .ca.mode | quote }}}
            - {name: COXSWAIN_DISCOVERY_CA_SECRET, value: {{ .ca.secretName | quote }}}
            - {name: COXSWAIN_DISCOVERY_CA_LIFETIME, value: {{ .ca.lifetime | quote }}}
            - {name: COXSWAIN_DISCOVERY_CA_STEP_DEADLINE, value: {{ .ca.stepDeadline | default .svidTtl | quote }}}
            - {name: COXSWAIN_DISCOVERY_CA_BUNDLE_REFRESH, value: {{ .ca.bundleRefresh | default "3m" | quote }}}
            - {name: COXSWAIN_DISCOVERY_SVID_TTL, value: {{ .svidTtl | quote }}}
            - {name: COXSWAIN_DISCOVERY_TRUST_DOMAIN, value: {{ .trustDomain | quote }}}
            - {name: COXSWAIN_DISCOVERY_PORT, value: {{ .port | quote }}}
            - {name: COXSWAIN_DISCOVERY_BOOTSTRAP_PORT, value: {{ .bootstrapPort | quote }}}
            {{- end }}
          ports:
            - {name: stream, containerPort: {{ .Values.discovery.port }}}
            - {name: bootstrap, containerPort: {{ .Values.discovery.bootstrapPort }}}
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8082}
            {{- if .Values.webhook.enabled }}
            - {name: webhook, containerPort: 9443}
            {{- end }}
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources: {{- toYaml .Values.controller.resources | nindent 12 }}
          securityContext: {{- include "aether.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: proxy-template, mountPath: /etc/aether/proxy-template, readOnly: true}
            {{- if eq (include "aether.webhookCertificate" .) "helm" }}
            - {name: webhook-certificate, mountPath: /etc/aether/webhook-certificate, readOnly: true}
            {{- end }}
            {{- if .Values.spire.enabled }}
            - {name: spire, mountPath: {{ .Values.controller.spireWorkloadSocket | trimPrefix "unix://" | dir }}, readOnly: true}
            {{- end }}
      volumes:
        - name: proxy-template
          configMap: {name: aether-proxy-template}
        {{- if eq (include "aether.webhookCertificate" .) "helm" }}
        - name: webhook-certificate
          secret: {secretName: {{ include "aether.webhook" . }}, defaultMode: 0440}
        {{- end }}
        {{- if .Values.spire.enabled }}
        - name: spire
          csi: {driver: csi.spiffe.io, readOnly: true}
        {{- end }}
