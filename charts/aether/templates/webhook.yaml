{{- /*
The MeshConfig admission webhook. With webhook.certificate=helm, an existing Secret is reused, so that
upgrades change neither the certificate nor caBundle.
*/ -}}
{{- if .Values.webhook.enabled }}
{{- $labels := include "aether.labels" (dict "root" . "component" "controller") }}
{{- $name := include "aether.webhook" . }}
{{- $data := dict }}
{{- if eq (include "aether.webhookCertificate" .) "helm" }}
{{- $there := lookup "v1" "Secret" .Release.Namespace $name }}
{{- $data = $there.data | default dict }}
{{- if not (and (index $data "ca.crt") (index $data "tls.crt") (index $data "tls.key")) }}
{{- $ca := genCA $name 3650 }}
{{- $cert := genSignedCert $name nil (list (include "aether.webhookHost" .)) 3650 $ca }}
{{- $data = dict "ca.crt" ($ca.Cert | b64enc) "tls.crt" ($cert.Cert | b64enc) "tls.key" ($cert.Key | b64enc) }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
type: kubernetes.io/tls
data:
  ca.crt: {{ index $data "ca.crt" }}
  tls.crt: {{ index $data "tls.crt" }}
  tls.key: {{ index $data "tls.key" }}
---
{{- end }}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
spec:
  selector: {{- include "aether.selector" (dict "root" . "component" "controller") | nindent 4 }}
  ports:
    - {name: webhook, port: 443, targetPort: webhook}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ include "aether.webhookConfiguration" . }}
  labels: {{- $labels | nindent 4 }}
  annotations:
    # AKS otherwise edits namespaceSelector, which conflicts with the next server-side apply.
    admissions.enforcer/disabled: "true"
    {{- if ne (include "aether.webhookCertificate" .) "helm" }}
    # This annotation lets the controller maintain caBundle. It changes no other field.
    config.aether.io/ca-bundle: controller
    {{- end }}
webhooks:
  - name: meshconfig.config.aether.io
    clientConfig:
      service: {namespace: {{ .Release.Namespace }}, name: {{ $name }}, path: /validate, port: 443}
      {{- with index $data "ca.crt" }}
      caBundle: {{ . }}
      {{- end }}
    rules:
      - apiGroups: [config.aether.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [meshconfigs]
        scope: Namespaced
    {{- with include "aether.watched" . | fromJsonArray }}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}
    {{- end }}
    matchPolicy: Equivalent
    # Keep MeshConfigs writable while the controller is down. The CRD still validates ranges.
    failurePolicy: Ignore
    sideEffects: None
    timeoutSeconds: 5
    admissionReviewVersions: [v1]
{{- end }}
