# The pod template for dedicated proxies. The controller adds each Gateway's settings.
apiVersion: v1
kind: ConfigMap
metadata:
  name: aether-proxy-template
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" (dict "root" . "component" "controller") | nindent 4 }}
data:
  pod.yaml: |
    {{- include "aether.proxyPod" (dict "root" .) | trim | nindent 4 }}
