{{- /* Kept on uninstall: Gateways outlive the release, and a finalizer blocks deletion while they use the class. */ -}}
{{- if .Values.gatewayClass.create }}
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: {{ .Values.gatewayClass.name }}
  labels: {{- include "aether.labels" (dict "root" .) | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  controllerName: config.aether.io/gateway-controller
  {{- with .Values.gatewayClass.parameters }}
  parametersRef: {group: config.aether.io, kind: GatewayParameters, name: {{ .name }}, namespace: {{ .namespace }}}
  {{- end }}
{{- end }}
