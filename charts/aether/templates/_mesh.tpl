{{/* "true" if the mesh is enabled, otherwise empty. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.mesh" -}}
{{- if (.Values.mesh).enabled }}true{{ end }}
{{- end }}

{{/* "true" if the registrar uses the etcd backend, otherwise empty. It validates the backend's values. */}}
{{- define "aether.etcd" -}}
{{- $registrar := (.Values.mesh).registrar | default dict }}
{{- $etcd := $registrar.etcd | default dict }}
{{- if and (include "aether.mesh" .) (eq ($registrar.backend | default "") "etcd") }}
{{- if not $etcd.endpoints }}
{{- fail "mesh.registrar.backend is etcd: set mesh.registrar.etcd.endpoints to the URLs of the etcd members" }}
{{- end }}
{{- if not $etcd.secretName }}
{{- fail "mesh.registrar.backend is etcd: set mesh.registrar.etcd.secretName to a Secret with ca.crt, tls.crt and tls.key" }}
{{- end }}
{{- if eq .Values.mesh.clusterName "aether" }}
{{- fail "mesh.registrar.backend is etcd: change mesh.clusterName from its default to a name that no other cluster has" }}
{{- end -}}
true
{{- else if and (include "aether.mesh" .) $etcd.endpoints }}
{{- fail "mesh.registrar.etcd.endpoints has no effect: set mesh.registrar.backend to etcd, or remove the endpoints" }}
{{- end }}
{{- end }}

{{/* SPIRE's trust domain if SPIRE issues the SVIDs of the mesh, otherwise empty. */}}
{{- define "aether.spireMesh" -}}
{{- if and (include "aether.mesh" .) .Values.spire.enabled }}
{{- required "spire.trustDomain is required with spire.enabled and mesh.enabled: set it to the trust_domain of the SPIRE server" .Values.spire.trustDomain }}
{{- end }}
{{- end }}

{{/* The host path of the SPIRE agent's admin socket. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.spireAdminSocket" -}}
{{- .Values.spire.adminSocket | default "/run/spire/agent/sockets/csi.spiffe.io/admin/admin.sock" }}
{{- end }}

{{/* The excluded RuntimeClasses, separated by commas. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.excludedRuntimeClasses" -}}
{{- $default := list "gvisor" "runsc" "kata" "kata-qemu" "kata-clh" "kata-cloud-hypervisor" "kata-fc" "kata-dragonball" "kata-remote" "kata-vm-isolation" "kata-mshv-vm-isolation" "kata-cc-isolation" }}
{{- dig "excludedRuntimeClasses" $default .Values.mesh | join "," }}
{{- end }}

{{/* The flags that the agent and the registrar share, one per line. */}}
{{- define "aether.meshFlags" -}}
- --cluster-name={{ .Values.mesh.clusterName }}
- --mesh-domain={{ .Values.meshDomain }}
- --discovery-bootstrap-endpoint=https://{{ include "aether.discoveryHost" . }}:{{ .Values.discovery.bootstrapPort }}
- --discovery-trust-domain={{ .Values.discovery.trustDomain }}
- --discovery-server-id={{ include "aether.controllerID" . }}
- --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
- --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
- --inspect-port=8083
- --metrics-bind-address=:8080
- --health-probe-bind-address=:8082
{{ include "aether.otelFlags" . | trim }}
{{- if .Values.spire.enabled }}
- --spire-enabled
- --spire-trust-domain={{ include "aether.spireMesh" . }}
{{- end }}
{{- end }}

{{/*
The volumes and mounts with which the agent and the registrar authenticate to the controller. The volumes take the
token's lifetime in seconds.
*/}}
{{- define "aether.discoveryVolumes" -}}
- name: discovery-token
  projected:
    sources:
      - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: {{ . }}}
- name: trust-bundle
  configMap: {name: coxswain-discovery-trust}
{{- end }}
{{- define "aether.discoveryMounts" -}}
- {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
- {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
{{- end }}

{{/* Non-empty if the controller detaches draining agents. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.detachAgents" -}}
{{- if and (include "aether.mesh" .) (ne (toString ((.Values.mesh).agent).detachDraining) "false") }}true{{ end }}
{{- end }}

{{/* The key of the startup taint, or empty if it is disabled. */}}
{{- define "aether.startupTaint" -}}
{{- if and (include "aether.mesh" .) ((.Values.mesh).startupTaint).enabled }}
{{- .Values.mesh.startupTaint.key | default "aether.io/agent-not-ready" }}
{{- end }}
{{- end }}

{{/*
The tolerations of a component as YAML, or empty. Takes (dict "root" $ "component" NAME "at" VALUES). Removing
the startup taint depends on all components but the proxies, so they tolerate it.
*/}}
{{- define "aether.tolerations" -}}
{{- $all := .at.tolerations | default list }}
{{- $key := include "aether.startupTaint" .root }}
{{- if and $key (ne .component "shared-proxy") }}
{{- $all = append $all (dict "key" $key "operator" "Exists") }}
{{- end }}
{{- with $all }}{{ toYaml . }}{{ end }}
{{- end }}

{{/* The node selector of the agents, as JSON. */}}
{{- define "aether.agentNodes" -}}
{{- include "aether.nodeSelector" .Values.mesh.agent | fromYaml | toJson }}
{{- end }}

{{/*
The affinity of the agents, as YAML. Kubernetes accepts a node that matches any one term, so each of the user's
terms gets the exclusions. They are those of mesh.VirtualNodes and mesh.AgentLabel.
*/}}
{{- define "aether.agentAffinity" -}}
{{- $exclusions := list }}
{{- range $key, $value := dict "aether.io/agent" "disabled" "eks.amazonaws.com/compute-type" "fargate" "type" "virtual-kubelet" }}
{{- $exclusions = append $exclusions (dict "key" $key "operator" "NotIn" "values" (list $value)) }}
{{- end }}
{{- $affinity := .Values.mesh.agent.affinity | default dict | deepCopy }}
{{- $nodes := $affinity.nodeAffinity | default dict }}
{{- $terms := ($nodes.requiredDuringSchedulingIgnoredDuringExecution).nodeSelectorTerms }}
{{- range $term := $terms }}
{{- /* An empty term matches no node, and stays empty. */}}
{{- if or $term.matchExpressions $term.matchFields }}
{{- $_ := set $term "matchExpressions" (concat ($term.matchExpressions | default list) $exclusions) }}
{{- end }}
{{- end }}
{{- $terms = $terms | default (list (dict "matchExpressions" $exclusions)) }}
{{- $_ := set $nodes "requiredDuringSchedulingIgnoredDuringExecution" (dict "nodeSelectorTerms" $terms) }}
{{- set $affinity "nodeAffinity" $nodes | toYaml }}
{{- end }}

{{/*
The maxSurge of the agents. A node on which only the old pod is Ready holds a surge slot indefinitely, so the
default is never 1. lookup finds nothing under helm template.
*/}}
{{- define "aether.agentSurge" -}}
{{- if not (kindIs "invalid" .Values.mesh.agent.maxSurge) }}
{{- .Values.mesh.agent.maxSurge }}
{{- else if gt (lookup "apps/v1" "DaemonSet" .Release.Namespace "aether-agent" | dig "status" "desiredNumberScheduled" 0 | int) 20 }}
{{- "10%" }}
{{- else }}
{{- 2 }}
{{- end }}
{{- end }}

{{/* The host directory of the pods' network namespaces. helm upgrade --reuse-values may omit the value. */}}
{{- define "aether.netnsDir" -}}
{{- .Values.mesh.cni.netnsDir | default "/var/run/netns" }}
{{- end }}

{{/*
A ClusterRole that applies in the watched namespaces, and its bindings. Takes (dict "root" $ "account"
NAME "metadata" YAML "rules" YAML).
*/}}
{{- define "aether.watchedRole" -}}
{{- $name := include "aether.clusterName" (dict "root" .root "name" .account) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  {{- .metadata | nindent 2 }}
rules: {{- .rules | nindent 2 }}
{{- range $namespace := include "aether.watched" .root | fromJsonArray | default (list "") }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: {{ empty $namespace | ternary "ClusterRoleBinding" "RoleBinding" }}
metadata:
  name: {{ $name }}
  {{- with $namespace }}
  namespace: {{ . }}
  {{- end }}
  {{- $.metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name | quote }}}
subjects:
  - {kind: ServiceAccount, name: {{ $.account }}, namespace: {{ $.root.Release.Namespace }}}
{{- end }}
{{- end }}

{{/* Validates the installation of the mesh. Every template of the mesh calls it first. */}}
{{- define "aether.checkMesh" -}}
{{- if not (and .Values.mesh.agent .Values.mesh.registrar .Values.mesh.cni .Values.mesh.removal) }}
{{- fail "mesh.enabled is set, but the other mesh values are missing: upgrade with --reset-then-reuse-values, because --reuse-values omits the defaults of a newer chart" }}
{{- end }}
{{- end }}
