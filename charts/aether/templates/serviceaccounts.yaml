# Each ServiceAccount is an identity on the discovery channel. The proxies have no RBAC permissions.
{{- range $name, $component := dict "aether-controller" "controller" "coxswain-shared-proxy" "shared-proxy" }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "aether.labels" (dict "root" $ "component" $component) | nindent 4 }}
automountServiceAccountToken: false
{{- end }}
