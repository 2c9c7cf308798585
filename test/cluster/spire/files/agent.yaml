# The SPIRE agent and the SPIFFE CSI driver. The driver gives pods the agent's socket in a volume
# that the restricted Pod Security Standard allows.
apiVersion: v1
kind: ServiceAccount
metadata: {name: spire-agent, namespace: spire}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: spire-agent}
rules:
  # The agent lists the node's pods through the kubelet.
  - {apiGroups: [""], resources: [nodes/proxy, nodes/pods], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: spire-agent}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: spire-agent}
subjects: [{kind: ServiceAccount, name: spire-agent, namespace: spire}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: spire-agent, namespace: spire}
data:
  agent.conf: |
    agent {
      trust_domain = "TRUST_DOMAIN"
      trust_bundle_path = "/run/spire/bundle/bundle.crt"
      server_address = "spire-server.spire.svc"
      server_port = "8081"
      socket_path = "/run/spire/sockets/spire-agent.sock"
      admin_socket_path = "/run/spire/admin/admin.sock"
      authorized_delegates = ["DELEGATE"]
      data_dir = "/run/spire/data"
      log_level = "INFO"
    }
    plugins {
      KeyManager "memory" { plugin_data {} }
      NodeAttestor "k8s_psat" {
        plugin_data { cluster = "test" }
      }
      WorkloadAttestor "k8s" {
        plugin_data { node_name_env = "NODE_ADDRESS" }
      }
    }
    health_checks {
      listener_enabled = true
      bind_address = "0.0.0.0"
      bind_port = "8080"
      live_path = "/live"
      ready_path = "/ready"
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: spire-agent, namespace: spire}
spec:
  selector: {matchLabels: {app: spire-agent}}
  template:
    metadata: {labels: {app: spire-agent}, annotations: {settings: "SETTINGS"}}
    spec:
      serviceAccountName: spire-agent
      enableServiceLinks: false
      hostPID: true # needed to attest calling processes
      containers:
        - name: spire-agent
          image: IMAGE
          imagePullPolicy: IfNotPresent
          args: [agent, run, -config, /run/spire/config/agent.conf]
          env:
            - name: NODE_ADDRESS
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.hostIP}}
          ports: [{name: health, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /ready, port: health}, periodSeconds: 1}
          securityContext: {readOnlyRootFilesystem: true}
          volumeMounts:
            - {name: config, mountPath: /run/spire/config, readOnly: true}
            - {name: bundle, mountPath: /run/spire/bundle, readOnly: true}
            - {name: data, mountPath: /run/spire/data}
            - {name: sockets, mountPath: /run/spire/sockets}
            - {name: admin, mountPath: /run/spire/admin}
            - {name: token, mountPath: /var/run/secrets/tokens, readOnly: true}
      volumes:
        - {name: config, configMap: {name: spire-agent}}
        - {name: bundle, configMap: {name: spire-bundle}}
        - {name: data, emptyDir: {}}
        # A hostPath, so that workloads can still reach the socket after the agent's pod is replaced.
        - {name: sockets, hostPath: {path: /run/spire/sockets, type: DirectoryOrCreate}}
        - {name: admin, hostPath: {path: /run/spire/admin, type: DirectoryOrCreate}}
        - name: token
          projected:
            sources: [{serviceAccountToken: {audience: spire-server, path: spire-agent, expirationSeconds: 7200}}]
---
apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.spiffe.io}
spec: {attachRequired: false, podInfoOnMount: true, fsGroupPolicy: None, volumeLifecycleModes: [Ephemeral]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: spiffe-csi-driver, namespace: spire}
spec:
  selector: {matchLabels: {app: spiffe-csi-driver}}
  template:
    metadata: {labels: {app: spiffe-csi-driver}}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      containers:
        - name: driver
          image: IMAGE
          imagePullPolicy: IfNotPresent
          args: [driver, -node-id=$(NODE_NAME), -workload-api-socket-dir=/run/spire/sockets, -csi-socket-path=/csi/csi.sock]
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: spec.nodeName}}
          securityContext: {privileged: true, readOnlyRootFilesystem: true} # needed for bidirectional mount propagation
          volumeMounts:
            - {name: sockets, mountPath: /run/spire/sockets, readOnly: true}
            - {name: csi, mountPath: /csi}
            - {name: pods, mountPath: /var/lib/kubelet/pods, mountPropagation: Bidirectional}
        - name: registrar
          image: IMAGE
          imagePullPolicy: IfNotPresent
          args: [registrar, -endpoint=/var/lib/kubelet/plugins/csi.spiffe.io/csi.sock]
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true}
          volumeMounts:
            - {name: registration, mountPath: /registration}
      volumes:
        - {name: sockets, hostPath: {path: /run/spire/sockets, type: DirectoryOrCreate}}
        - {name: csi, hostPath: {path: /var/lib/kubelet/plugins/csi.spiffe.io, type: DirectoryOrCreate}}
        - {name: pods, hostPath: {path: /var/lib/kubelet/pods, type: Directory}}
        - {name: registration, hostPath: {path: /var/lib/kubelet/plugins_registry, type: Directory}}
