{{- /* helm upgrade --reuse-values may omit this value. */ -}}
{{- if ne (toString (.Values.viewRole | default dict).enabled) "false" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "aether.clusterName" (dict "root" . "name" "aether-view") }}
  labels: {{- include "aether.labels" (dict "root" . "component" "view") | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses, gateways, listenersets, referencegrants, backendtlspolicies, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes]
    verbs: [get, list, watch]
  - apiGroups: [config.aether.io]
    resources: [accesspolicies, authpolicies, egresspolicies, inspectionpolicies, trafficpolicies, gatewayparameters, ingressparameters, meshconfigs]
    verbs: [get, list, watch]
{{- end }}
