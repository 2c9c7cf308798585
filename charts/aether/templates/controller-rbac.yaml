{{- $labels := include "aether.labels" (dict "root" . "component" "controller") }}
{{- $name := include "aether.clusterName" (dict "root" . "name" "aether-controller") }}
{{- $watched := include "aether.watched" . | fromJsonArray }}
{{- $within := include "aether.clusterName" (dict "root" . "name" "aether-controller-namespaces") }}
{{- if $watched }}
# The controller's permissions in each watched namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $within }}
  labels: {{- $labels | nindent 4 }}
rules:
{{- include "aether.controllerRules" . }}
{{- range $namespace := $watched }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $within }}
  namespace: {{ $namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $within | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
# The controller's permissions on cluster-scoped resources.
{{- else }}
# The controller's cluster-wide permissions: a Gateway can reference objects in any namespace.
{{- end }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [get, list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses]
    verbs: [get, list, watch]
  # Set a finalizer on a GatewayClass that is in use.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses]
    {{- if $watched }}
    resourceNames: [{{ .Values.gatewayClass.name }}]
    {{- end }}
    verbs: [get, list, watch, patch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status]
    {{- if $watched }}
    resourceNames: [{{ .Values.gatewayClass.name }}]
    {{- end }}
    verbs: [update]
  # Authenticate proxies.
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
  # Find other releases and verify their Leases.
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [list]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
{{- if include "aether.mesh" . }}
  # Check whether the node of a terminating agent gets another agent.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
{{- end }}
{{- if include "aether.startupTaint" . }}
  # Remove the mesh's startup taint.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch, patch]
{{- end }}
{{- if has (include "aether.webhookCertificate" .) (list "self" "spire") }}
  # Publish the webhook's CA bundle.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [{{ include "aether.webhookConfiguration" . }}]
    verbs: [get, list, watch, patch]
{{- end }}
{{- if not $watched }}
{{- include "aether.controllerRules" . }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: {{ .Release.Namespace }}}
---
# The controller's permissions in the release namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-controller
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  # Elect a leader.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [aether-controller]
    verbs: [get]
  # Manage the ownership Lease, whose name derives from the release's class and namespaces.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [update, delete]
  # Persist encrypted last known good objects and quarantine entries.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [aether-last-good, aether-quarantine]
    verbs: [create, patch, delete]
  # Write the MeshConfig projection.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ .Release.Name }}-mesh-config]
    verbs: [create, patch]
{{- if include "aether.mesh" . }}
  # Check whether the node of a terminating agent gets another agent.
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [aether-agent]
    verbs: [get]
{{- end }}
{{- if include "aether.detachAgents" . }}
  # Detach draining agents from their DaemonSet, and end a drain that blocks a new agent.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch, delete]
{{- end }}
{{- if not (include "aether.dedicated" .) }}
  # With dedicated Gateways, the rules for the watched namespaces include the next three.
  # Publish the trust bundle. The end of a CA rotation recreates it.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [coxswain-discovery-trust]
    verbs: [create, patch, delete]
  # Manage the Services of shared Gateways.
  - apiGroups: [""]
    resources: [services]
    verbs: [create, patch, delete]
  # Make the controller's Deployment the owner of the ownership Lease.
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [aether-controller]
    verbs: [get]
{{- end }}
{{- if and .Values.meshConfig.createDefault (eq .Values.meshConfig.seeder "controller") }}
  # Create the default MeshConfig and record its creation.
  - apiGroups: [config.aether.io]
    resources: [meshconfigs]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ .Release.Name }}-seeded]
    verbs: [create, patch]
{{- end }}
{{- if eq .Values.discovery.ca.mode "auto" }}
---
# The controller creates and rotates the CA Secret only in mode auto.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-controller-ca
  namespace: {{ .Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ .Values.discovery.ca.secretName | quote }}]
    verbs: [update]
{{- end }}
{{- range $role := eq .Values.discovery.ca.mode "auto" | ternary (list "aether-controller" "aether-controller-ca") (list "aether-controller") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $role }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $role }}}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: {{ $.Release.Namespace }}}
{{- end }}
{{- /* Rules for the watched namespaces. */ -}}
{{- define "aether.controllerRules" }}
  {{- include "aether.routeAndPolicyRules" . }}
  - apiGroups: [""]
    resources: [services, secrets, configmaps]
    verbs: [get, list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways, listenersets, referencegrants]
    verbs: [get, list, watch]
  - apiGroups: [config.aether.io]
    resources: [accesspolicies, egresspolicies, gatewayparameters, ingressparameters, meshconfigs]
    verbs: [get, list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [get, list, watch]
  # Write status and Events.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways/status, listenersets/status]
    verbs: [update]
  - apiGroups: [config.aether.io]
    resources: [accesspolicies/status, egresspolicies/status, meshconfigs/status]
    verbs: [update]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses/status]
    verbs: [update]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [create, patch]
  # Find proxy pods.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  {{- if include "aether.mesh" . }}
  # Write the condition aether.io/Meshed.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  {{- end }}
  {{- if include "aether.dedicated" . }}
  # The trust bundle, in every namespace that has a dedicated Gateway.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [coxswain-discovery-trust]
    verbs: [create, patch, delete]
  # The proxies of dedicated Gateways, in the Gateways' namespaces.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get]
  - apiGroups: [""]
    resources: [services, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch, create, patch, delete]
  # Some API servers require this for owner references that block deletion.
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways/finalizers]
    verbs: [update]
  {{- end }}
{{- end }}
