{{- /*
aether-agent is a native sidecar: it writes the bootstrap before Envoy starts, and restarts without
restarting Envoy. Envoy's probes and both preStop hooks are the same as in a gateway proxy; see _proxy.tpl.
*/ -}}
{{- if include "aether.mesh" . }}
{{- include "aether.checkMesh" . }}
{{- range (lookup "apps/v1" "DaemonSet" "" "").items }}
{{- if and (eq .metadata.name "aether-agent") (ne .metadata.namespace $.Release.Namespace) }}
{{- fail (printf "mesh.enabled: DaemonSet %s/aether-agent already runs the mesh, and a cluster can have only one: set mesh.enabled=false in one of the releases" .metadata.namespace) }}
{{- end }}
{{- end }}
{{- $c := dict "root" . "component" "agent" }}
{{- $agent := .Values.mesh.agent }}
{{- $drain := dig "drainSeconds" 3600 $agent | int }}
{{- $grace := add $drain 15 }}
{{- /*
The kubelet does not refresh the token of a terminating pod, and refreshes others after 80% of their lifetime or 24 hours.
The remainder must cover the drain and the kubelet's delay.
*/}}
{{- $remainder := add $grace 180 }}
{{- $tokenSeconds := max 3600 (min (mul 5 $remainder) (add 86400 $remainder)) }}
{{- $maxSurge := include "aether.agentSurge" . }}
{{- /* The launcher sizes Envoy for its node, unless the values determine the number of workers. */}}
{{- $workers := include "aether.workers" $agent.envoy | int }}
{{- $launcher := and (kindIs "invalid" $agent.envoy.concurrency) (not (($agent.envoy.resources).limits).cpu) (le $workers 2) }}
{{- $netns := include "aether.netnsDir" . }}
{{- $surge := and (eq $agent.updateStrategy "RollingUpdate") (ne $maxSurge "0") }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-agent
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: aether-agent
  namespace: {{ .Release.Namespace }}
  labels: {{- include "aether.labels" $c | nindent 4 }}
spec:
  updateStrategy:
    type: {{ $agent.updateStrategy }}
    {{- if $surge }}
    rollingUpdate: {maxSurge: {{ $maxSurge }}, maxUnavailable: 0}
    {{- else if eq $agent.updateStrategy "RollingUpdate" }}
    rollingUpdate: {maxSurge: 0, maxUnavailable: {{ $agent.maxUnavailable }}}
    {{- end }}
  selector:
    matchLabels: {{- include "aether.selector" $c | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "aether.selector" $c | nindent 8 }}
        {{- with $agent.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- /* The Cluster Autoscaler would otherwise evict the agent while the node's pods are still terminating. */}}
      annotations: {{- merge (dict) ($agent.podAnnotations | default dict) (dict "cluster-autoscaler.kubernetes.io/enable-ds-eviction" "false") | toYaml | nindent 8 }}
    spec:
      serviceAccountName: aether-agent
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ $grace }}
      securityContext:
        # Kubernetes gives added capabilities only to root.
        runAsUser: 0
        runAsGroup: 0
        # The default profile allows setns with SYS_ADMIN.
        seccompProfile: {type: RuntimeDefault}
        # The default AppArmor and SELinux policies restrict access to host files and to other pods' namespaces.
        appArmorProfile: {type: Unconfined}
        seLinuxOptions: {type: spc_t}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      nodeSelector: {{- include "aether.agentNodes" . | fromJson | toYaml | nindent 8 }}
      {{- with include "aether.tolerations" (dict "root" . "component" "agent" "at" $agent) }}
      tolerations: {{- . | nindent 8 }}
      {{- end }}
      affinity: {{- include "aether.agentAffinity" . | nindent 8 }}
      {{- with $agent.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      initContainers:
        - name: aether-agent
          image: {{ include "aether.image" (dict "root" . "image" .Values.images.agent) | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          restartPolicy: Always
          args:
            - --pod-name=$(POD_NAME)
            - --node-name=$(NODE_NAME)
            - --node-ips=$(NODE_IPS)
            {{- with .Values.mesh.probeSources }}
            - {{ printf "--probe-sources=%s" (join "," .) | quote }}
            {{- end }}
            - --host-netns=/host/proc/1/ns/net
            - --memory-limit=$(AGENT_MEMORY_LIMIT)
            - --discovery-endpoint=https://{{ include "aether.discoveryHost" . }}:{{ .Values.discovery.port }}
            - --registrar-address=aether-registrar.{{ .Release.Namespace }}.svc:8443
            - --mesh-config=/etc/aether/mesh-config.yaml
            - --mounted-registry-dir=/var/lib/aether/registry
            - --cni-socket=/var/run/aether/cni.sock
            - --cni-bin-dir=/host/opt/cni/bin
            - --cni-conf-dir=/host/etc/cni/net.d
            {{- if .Values.mesh.cni.ownConfig }}
            - --cni-own-config
            {{- end }}
            - {{ printf "--netns-dir=%s" $netns | quote }}
            - --xds-socket=/var/run/aether-agent/xds.sock
            - --envoy-admin-socket=/var/run/aether-agent/admin.sock
            - --envoy-bootstrap=/var/run/aether-agent/envoy.json
            - --last-good-dir=/var/run/aether-agent/last-good
            - --drain-socket=/var/run/aether-agent/drain.sock
            - --drain-timeout={{ $drain }}s
            {{- if not $surge }}
            # The next pod starts only after this one has stopped.
            - --successor-timeout=0s
            {{- end }}
            - --envoy-probe-bind-address=[$(POD_IP)]:8084
            - --envoy-memory-limit=$(ENVOY_MEMORY_LIMIT)
            {{- with .Values.mesh.streamWindowKiB }}
            - --envoy-stream-window-kib={{ int . }}
            {{- end }}
            - --envoy-receive-buffer-kib={{ int .Values.mesh.receiveBufferKiB }}
            {{- with $agent.envoy.maxConnections }}
            - --envoy-max-connections={{ int64 . }}
            {{- end }}
            {{- include "aether.meshFlags" . | nindent 12 }}
            {{- if .Values.otel.tls.caConfigMap }}
            - --otlp-ca-discovered
            {{- end }}
            {{- if include "aether.spireMesh" . }}
            - --spire-admin-socket=unix:///run/spire-admin/{{ include "aether.spireAdminSocket" . | base }}
            {{- end }}
            {{- if $agent.debug }}
            - --debug
            {{- end }}
          env:
            {{- include "aether.podEnvironment" . | nindent 12 }}
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
            - name: NODE_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}}
            - name: NODE_IPS
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.hostIPs}}
            # Without a limit, these are the node's allocatable memory.
            - name: AGENT_MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {containerName: aether-agent, resource: limits.memory, divisor: "1"}}
            - name: ENVOY_MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.memory, divisor: "1"}}
          ports:
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8082}
          startupProbe:
            httpGet: {path: /startz, port: health}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 60
            terminationGracePeriodSeconds: 1
          # A rollout deletes an unready pod without waiting for its successor, so a slow answer must not count as a failure.
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 30
            failureThreshold: 2
            terminationGracePeriodSeconds: 1
          lifecycle:
            {{- if $launcher }}
            postStart:
              exec: {command: [/usr/local/bin/aether-cni, install-launcher, /var/run/aether-agent/launcher]}
            {{- end }}
            preStop:
              exec: {command: [/usr/local/bin/aether-agent, drain, --drain-socket=/var/run/aether-agent/drain.sock, --timeout={{ $grace }}s]}
          resources: {{- toYaml $agent.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # SYS_ADMIN enters network namespaces and NET_ADMIN writes nftables rules. DAC_OVERRIDE is for
            # nodes on which root does not own the CNI directories. SYS_PTRACE opens the node's network namespace.
            capabilities: {drop: [ALL], add: [SYS_ADMIN, NET_ADMIN, DAC_OVERRIDE, SYS_PTRACE]}
          volumeMounts:
            - {name: host-proc, mountPath: /host/proc, readOnly: true}
            - {name: run, mountPath: /var/run/aether-agent}
            - {name: netns, mountPath: {{ quote $netns }}, mountPropagation: HostToContainer, readOnly: true}
            - {name: cni-socket, mountPath: /var/run/aether}
            - {name: registry, mountPath: /var/lib/aether/registry}
            - {name: cni-bin, mountPath: /host/opt/cni/bin}
            - {name: cni-conf, mountPath: /host/etc/cni/net.d}
            - {name: mesh-config, mountPath: /etc/aether, readOnly: true}
            {{- if include "aether.spireMesh" . }}
            - {name: spire-admin, mountPath: /run/spire-admin, readOnly: true}
            {{- end }}
            {{- include "aether.discoveryMounts" . | nindent 12 }}
      containers:
        - name: envoy
          image: {{ include "aether.image" (dict "root" . "image" .Values.images.envoy) | quote }}
          imagePullPolicy: {{ .Values.imagePullPolicy }}
          command:
            {{- if $launcher }}
            - /var/run/aether-agent/launcher
            - launch-envoy
            - $(CPU_LIMIT)
            - $(MEMORY_LIMIT)
            {{- end }}
            - envoy
            - --config-path
            - /var/run/aether-agent/envoy.json
            - --log-level
            - {{ $agent.envoy.logLevel | quote }}
            {{- if and $workers (not $launcher) }}
            - --concurrency
            - {{ $workers | quote }}
            {{- end }}
            # A removed listener keeps its TCP connections for the drain time. It closes each HTTP connection
            # after the next response.
            - --drain-time-s
            - "600"
            - --drain-strategy
            - immediate
            - --disable-hot-restart
            - --log-format-escaped
          env:
            {{- include "aether.podEnvironment" . | nindent 12 }}
            {{- if $launcher }}
            # Without limits, these are the node's allocatable CPUs and memory.
            - name: CPU_LIMIT
              valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.cpu, divisor: "1"}}
            - name: MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.memory, divisor: "1"}}
            {{- end }}
          ports:
            - {name: envoy-probe, containerPort: 8084}
          startupProbe:
            httpGet: {path: /healthz, port: envoy-probe}
            periodSeconds: 1
            timeoutSeconds: 10
            failureThreshold: 2147483647
          livenessProbe:
            httpGet: {path: /healthz, port: envoy-probe}
            periodSeconds: 5
            timeoutSeconds: 15
            failureThreshold: 2
            terminationGracePeriodSeconds: 1
          lifecycle:
            preStop:
              httpGet: {path: /drained, port: 8082}
          resources: {{- toYaml $agent.envoy.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # SYS_ADMIN opens sockets in the pods' network namespaces, and NET_ADMIN marks them.
            capabilities: {drop: [ALL], add: [SYS_ADMIN, NET_ADMIN]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether-agent}
            - {name: netns, mountPath: {{ quote $netns }}, mountPropagation: HostToContainer, readOnly: true}
      volumes:
        # Sockets, private keys and the last known good configuration.
        - name: run
          emptyDir: {medium: Memory}
        # For the network namespace of the node's first process. Some nodes refuse to mount only /proc/1/ns.
        - name: host-proc
          hostPath: {path: /proc}
        - name: netns
          hostPath: {path: {{ quote $netns }}, type: DirectoryOrCreate}
        - name: cni-socket
          hostPath: {path: /var/run/aether, type: DirectoryOrCreate}
        - name: registry
          hostPath: {path: /var/lib/aether/registry, type: DirectoryOrCreate}
        # No type, because the kubelet checks it in its own mounts, which lack this directory on Talos. The agent
        # reports a wrong path.
        - name: cni-bin
          hostPath: {path: {{ .Values.mesh.cni.binDir | quote }}}
        # This must exist, so that a wrong path stops the pod and is reported in an Event.
        - name: cni-conf
          hostPath: {path: {{ .Values.mesh.cni.confDir | quote }}, type: Directory}
        - name: mesh-config
          configMap: {name: {{ .Release.Name }}-mesh-config, optional: true}
        {{- if include "aether.spireMesh" . }}
        # The directory, because SPIRE creates a new socket at each start.
        - name: spire-admin
          hostPath: {path: {{ include "aether.spireAdminSocket" . | dir | quote }}, type: Directory}
        {{- end }}
        {{- include "aether.discoveryVolumes" $tokenSeconds | nindent 8 }}
{{- end }}
