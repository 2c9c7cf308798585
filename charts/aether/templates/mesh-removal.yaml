{{- /*
Hooks that run "aetherctl mesh remove" before an uninstall, or before an upgrade that disables the mesh.
The permissions are those of removal.RequiredPermissions.
*/ -}}
{{- define "aether.removalRules" -}}
- apiGroups: [""]
  resources: [pods]
  verbs: [list]
- apiGroups: [""]
  resources: [pods/status]
  verbs: [patch]
{{- end }}
{{- $event := "" }}
{{- if include "aether.mesh" . }}
{{- include "aether.checkMesh" . }}
{{- /* lookup finds nothing under helm template. Applying that output would run the Job at once. */}}
{{- $hook := .Values.mesh.removal.hook }}
{{- if or (eq $hook "always") (and (eq $hook "auto") (lookup "v1" "Namespace" "" "kube-system")) }}
{{- $event = "pre-delete" }}
{{- end }}
{{- /* The ServiceAccount is checked first, so that a release without the mesh needs no access to DaemonSets. */}}
{{- else if and (.Values.mesh).removal (ne .Values.mesh.removal.hook "never") (lookup "v1" "ServiceAccount" .Release.Namespace "aether-agent") }}
{{- if or (lookup "apps/v1" "DaemonSet" .Release.Namespace "aether-agent") (lookup "apps/v1" "DaemonSet" .Release.Namespace "aether-mesh-cleanup") }}
{{- $event = "pre-upgrade" }}
{{- end }}
{{- end }}
{{- if $event }}
{{- $c := dict "root" . "component" "mesh-removal" }}
{{- $labels := include "aether.labels" $c | fromYaml }}
{{- $annotations := dict "helm.sh/hook" $event "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed" }}
{{- $metadata := dict "labels" $labels "annotations" $annotations | toYaml }}
{{- $nodes := include "aether.clusterName" (dict "root" . "name" "aether-mesh-removal-nodes") }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-mesh-removal
  namespace: {{ .Release.Namespace }}
  {{- $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-mesh-removal
  namespace: {{ .Release.Namespace }}
  {{- $metadata | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [aether-mesh-removal]
    verbs: [get, delete]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get]
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [create]
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [aether-agent, aether-mesh-cleanup]
    verbs: [get, update, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aether-mesh-removal
  namespace: {{ .Release.Namespace }}
  {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aether-mesh-removal}
subjects:
  - {kind: ServiceAccount, name: aether-mesh-removal, namespace: {{ .Release.Namespace }}}
---
{{ include "aether.watchedRole" (dict "root" . "account" "aether-mesh-removal" "metadata" $metadata "rules" (include "aether.removalRules" .)) }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $nodes }}
  {{- $metadata | nindent 2 }}
rules:
  # Find the nodes that may fail to run a cleanup pod.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $nodes }}
  {{- $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $nodes | quote }}}
subjects:
  - {kind: ServiceAccount, name: aether-mesh-removal, namespace: {{ .Release.Namespace }}}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: aether-mesh-removal
  namespace: {{ .Release.Namespace }}
  labels: {{- toYaml $labels | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $event }}
    # A failed Job stays, because its log names the problem.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # A second attempt would exceed Helm's timeout. Repeating the Helm command continues the removal.
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "aether.selector" $c | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: aether-mesh-removal
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "aether.podSecurity" . | nindent 8 }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      # Run on the nodes that the controller can run on.
      nodeSelector: {{- include "aether.nodeSelector" .Values.controller | nindent 8 }}
      {{- with include "aether.tolerations" (dict "root" $ "component" "controller" "at" .Values.controller) }}
      tolerations: {{- . | nindent 8 }}
      {{- end }}
      containers:
        - name: aetherctl
          image: {{ include "aether.image" (dict "root" . "image" .Values.images.aetherctl) | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          args:
            - mesh
            - remove
            - --yes
            - --release-namespace={{ .Release.Namespace }}
            {{- with include "aether.watched" . | fromJsonArray }}
            - --watch-namespaces={{ join "," . }}
            {{- end }}
            - --drain={{ .Values.mesh.removal.drainSeconds }}s
            - --timeout={{ .Values.mesh.removal.timeoutSeconds }}s
            # The other flags apply only if the agent DaemonSet was deleted.
            - --image={{ include "aether.image" (dict "root" . "image" .Values.images.agent) }}
            - --image-pull-policy={{ .Values.imagePullPolicy }}
            {{- range .Values.imagePullSecrets }}
            - --image-pull-secrets={{ .name }}
            {{- end }}
            {{- range $key, $value := include "aether.agentNodes" . | fromJson }}
            - --node-selector={{ $key }}={{ $value }}
            {{- end }}
            - {{ printf "--cni-bin-dir=%s" .Values.mesh.cni.binDir | quote }}
            - {{ printf "--cni-conf-dir=%s" .Values.mesh.cni.confDir | quote }}
            - {{ printf "--netns-dir=%s" (include "aether.netnsDir" .) | quote }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext: {{- include "aether.containerSecurity" . | nindent 12 }}
{{- end }}
