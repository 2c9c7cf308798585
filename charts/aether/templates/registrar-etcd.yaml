{{- if include "aether.etcd" . }}
{{- $labels := printf "labels:%s" (include "aether.labels" (dict "root" . "component" "registrar") | nindent 2) }}
{{- $name := include "aether.clusterName" (dict "root" . "name" "aether-registrar-etcd") }}
# The registrars store the last known good endpoints of other clusters here. Helm leaves their data alone.
apiVersion: v1
kind: ConfigMap
metadata:
  name: aether-registrar-imports
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-registrar-etcd
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [aether-registrar-imports], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aether-registrar-etcd
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aether-registrar-etcd}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: {{ .Release.Namespace }}}
---
# The UID of kube-system distinguishes two clusters that have the same mesh.clusterName.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  {{- $labels | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [namespaces], resourceNames: [kube-system], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: {{ .Release.Namespace }}}
{{- end }}
