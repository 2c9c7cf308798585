{{- define "aether.registrarRules" -}}
- apiGroups: [""]
  resources: [services, pods]
  verbs: [list, watch]
- apiGroups: [discovery.k8s.io]
  resources: [endpointslices]
  verbs: [list, watch]
- apiGroups: [gateway.networking.k8s.io]
  resources: [referencegrants]
  verbs: [list, watch]
{{- end }}
{{- if include "aether.mesh" . }}
{{- include "aether.checkMesh" . }}
{{- include "aether.checkMeshMemory" . }}
{{- $c := dict "root" . "component" "registrar" }}
{{- $labels := printf "labels:%s" (include "aether.labels" $c | nindent 2) }}
{{- $registrar := .Values.mesh.registrar }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-registrar
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
automountServiceAccountToken: false
---
{{ include "aether.watchedRole" (dict "root" . "account" "aether-registrar" "metadata" $labels "rules" (include "aether.registrarRules" .)) }}
{{- $nodes := include "aether.clusterName" (dict "root" . "name" "aether-registrar-nodes") }}
---
# Agents need the zone label of their node to apply topology hints, and node addresses to capture node ports.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $nodes }}
  {{- $labels | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $nodes }}
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $nodes | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: {{ .Release.Namespace }}}
{{- with include "aether.watched" . | fromJsonArray }}
{{- $name := include "aether.clusterName" (dict "root" $ "name" "aether-registrar-namespaces") }}
---
# A deleted namespace has no RoleBinding. The registrar must distinguish it from a missing permission.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  {{- $labels | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [namespaces], resourceNames: {{ toJson . }}, verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: aether-registrar
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
spec:
  selector: {{- include "aether.selector" $c | nindent 4 }}
  ports:
    - {name: stream, port: 8443, targetPort: stream}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aether-registrar
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
spec:
  replicas: {{ $registrar.replicas }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "aether.selector" $c | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "aether.selector" $c | nindent 8 }}
        {{- with $registrar.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with $registrar.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: aether-registrar
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "aether.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- include "aether.scheduling" (merge (dict "at" $registrar) $c) | trim | nindent 6 }}
      containers:
        - name: aether-registrar
          image: {{ include "aether.image" (dict "root" . "image" .Values.images.registrar) | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args:
            - --pod-name=$(POD_NAME)
            - --discovery-endpoint=https://{{ include "aether.discoveryHost" . }}:{{ .Values.discovery.port }}
            - --grpc-address=:8443
            - --mesh-memory={{ include "aether.meshMemory" . }}
            - --registry-backend={{ $registrar.backend | default "kubernetes" }}
            {{- if include "aether.etcd" . }}
            - {{ printf "--etcd-endpoints=%s" (join "," $registrar.etcd.endpoints) | quote }}
            {{- end }}
            {{- with $registrar.syncInterval }}
            - --sync-interval={{ . }}
            {{- end }}
            {{- with .Values.watchNamespaces }}
            - --watch-namespaces={{ join "," . }}
            {{- end }}
            {{- include "aether.meshFlags" . | nindent 12 }}
            {{- if .Values.otel.tls.caConfigMap }}
            - --otlp-ca-file=/etc/aether/collector-ca/ca.crt
            {{- end }}
            {{- if $registrar.debug }}
            - --debug
            {{- end }}
          env:
            {{- include "aether.podEnvironment" . | nindent 12 }}
          ports:
            - {name: stream, containerPort: 8443}
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8082}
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
          resources: {{- toYaml $registrar.resources | nindent 12 }}
          securityContext: {{- include "aether.containerSecurity" . | nindent 12 }}
          volumeMounts:
            {{- include "aether.discoveryMounts" . | nindent 12 }}
            {{- if include "aether.etcd" . }}
            - {name: etcd-client, mountPath: /etc/aether/etcd, readOnly: true}
            {{- end }}
            {{- if .Values.otel.tls.caConfigMap }}
            - {name: collector-ca, mountPath: /etc/aether/collector-ca, readOnly: true}
            {{- end }}
      volumes:
        {{- include "aether.discoveryVolumes" 3600 | nindent 8 }}
        {{- if include "aether.etcd" . }}
        - name: etcd-client
          secret: {secretName: {{ $registrar.etcd.secretName | quote }}}
        {{- end }}
        {{- with .Values.otel.tls.caConfigMap }}
        # Optional, because a telemetry problem must not stop the registrar.
        - name: collector-ca
          configMap: {name: {{ . }}, optional: true}
        {{- end }}
{{- end }}
