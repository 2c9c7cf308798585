{{- /* Rendered only on install. The keep policy stops upgrades and uninstalls from deleting it. */ -}}
{{- if and .Values.meshConfig.createDefault (eq .Values.meshConfig.seeder "helm") .Release.IsInstall }}
{{- if not (lookup "config.aether.io/v1" "MeshConfig" .Release.Namespace "default") }}
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  name: default
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" (dict "root" .) | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {}
{{- end }}
{{- end }}
