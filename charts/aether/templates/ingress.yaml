{{- /* helm upgrade --reuse-values may omit any of these values. Only the class's name can change, so the Gateway keeps its address. */ -}}
{{- $ingress := .Values.ingress | default dict }}
{{- if $ingress.enabled }}
{{- $name := "aether-ingress" }}
{{- $labels := include "aether.labels" (dict "root" . "component" "ingress") }}
{{- $dialect := $ingress.dialect | default "Standard" }}
{{- /* lookup finds nothing under helm template, which cannot know the cluster's CRDs. */}}
{{- if and (not (.Capabilities.APIVersions.Has "config.aether.io/v1/IngressParameters")) (lookup "v1" "Namespace" "" "kube-system") }}
{{- fail "ingress.enabled is true, but the cluster has no IngressParameters CRD: install or upgrade the aether-crds chart first" }}
{{- end }}
{{- $spec := dict "gatewayRef" (dict "name" $name) "dialect" $dialect "publishStatus" (ne (toString $ingress.publishStatus) "false") }}
{{- range $field := list "additionalClasses" "serveWithoutClass" "namespaceSelector" "publishAddresses" "defaultBackend" "annotationPrefix" "defaultAnnotations" "commonSnippet" "maxAnnotationRisk" "allowCrossNamespaceResources" "allowedResponseHeaders" "noAuthPaths" "noTLSRedirectPaths" }}
{{- with index $ingress $field }}
{{- $_ := set $spec $field . }}
{{- end }}
{{- end }}
{{- if eq (toString $ingress.allowSnippets) "false" }}
{{- $_ := set $spec "allowSnippets" false }}
{{- end }}
{{- if kindIs "string" $ingress.strictTransportSecurity }}
{{- $_ := set $spec "strictTransportSecurity" $ingress.strictTransportSecurity }}
{{- end }}
{{- range $field := list "annotationPrefix" "defaultAnnotations" "commonSnippet" "strictTransportSecurity" "allowSnippets" "maxAnnotationRisk" "allowCrossNamespaceResources" "allowedResponseHeaders" "noAuthPaths" "noTLSRedirectPaths" }}
{{- if and (hasKey $spec $field) (ne $dialect "IngressNginx") }}
{{- fail (printf "ingress.%s has no effect in the dialect %s: set ingress.dialect=IngressNginx, or remove the value" $field $dialect) }}
{{- end }}
{{- end }}
{{- $secret := $ingress.defaultCertificate }}
{{- if not $secret }}
{{- $secret = print $name "-self-signed" }}
{{- $data := (lookup "v1" "Secret" .Release.Namespace $secret).data | default dict }}
{{- if not (and (index $data "tls.crt") (index $data "tls.key")) }}
{{- $cert := genSelfSignedCert "Aether default certificate" nil (list "ingress.invalid") 3650 }}
{{- $data = dict "tls.crt" ($cert.Cert | b64enc) "tls.key" ($cert.Key | b64enc) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $secret }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
type: kubernetes.io/tls
data:
  tls.crt: {{ index $data "tls.crt" }}
  tls.key: {{ index $data "tls.key" }}
---
{{- end }}
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: {{ $ingress.className | default "aether" | quote }}
  labels: {{- $labels | nindent 4 }}
  {{- if $ingress.default }}
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
  {{- end }}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: {{ .Release.Namespace | quote }}, name: {{ $name }}}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec: {{- toYaml $spec | nindent 2 }}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec: {{- toYaml ($ingress.gatewayParameters | default dict) | nindent 2 }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  gatewayClassName: {{ .Values.gatewayClass.name }}
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: {{ $name }}}
  {{- if .Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1/ListenerSet" }}
  allowedListeners: {namespaces: {from: All}}
  {{- end }}
  listeners:
    - name: http
      port: 80
      protocol: HTTP
      allowedRoutes: {namespaces: {from: All}}
    - name: https
      port: 443
      protocol: HTTPS
      allowedRoutes: {namespaces: {from: All}}
      tls:
        mode: Terminate
        certificateRefs: [{group: "", kind: Secret, name: {{ $secret | quote }}}]
{{- end }}
