# The SPIRE server, configured as in SPIRE's Kubernetes examples. Agents attest with a ServiceAccount
# token and read the trust bundle from a ConfigMap. Data is in an emptyDir, so a new server pod has a
# new CA and agents must attest again.
apiVersion: v1
kind: Namespace
metadata: {name: spire, labels: {pod-security.kubernetes.io/enforce: privileged}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: spire-server, namespace: spire}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: spire-server}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: spire-server}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: spire-server}
subjects: [{kind: ServiceAccount, name: spire-server, namespace: spire}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: spire-server, namespace: spire}
rules:
  - {apiGroups: [""], resources: [pods], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [spire-bundle], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: spire-server, namespace: spire}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: spire-server}
subjects: [{kind: ServiceAccount, name: spire-server, namespace: spire}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: spire-bundle, namespace: spire}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: spire-server, namespace: spire}
data:
  server.conf: |
    server {
      bind_address = "0.0.0.0"
      bind_port = "8081"
      trust_domain = "TRUST_DOMAIN"
      data_dir = "/run/spire/data"
      log_level = "INFO"
      default_x509_svid_ttl = "SVID_TTL"
      agent_ttl = "1h"
      ca_ttl = "24h"
    }
    plugins {
      DataStore "sql" {
        plugin_data { database_type = "sqlite3", connection_string = "/run/spire/data/datastore.sqlite3" }
      }
      KeyManager "disk" {
        plugin_data { keys_path = "/run/spire/data/keys.json" }
      }
      NodeAttestor "k8s_psat" {
        plugin_data {
          clusters = { "test" = { service_account_allow_list = ["spire:spire-agent"] } }
        }
      }
      Notifier "k8sbundle" { plugin_data {} }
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
kind: Deployment
metadata: {name: spire-server, namespace: spire}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: spire-server}}
  template:
    metadata: {labels: {app: spire-server}, annotations: {settings: "SETTINGS"}}
    spec:
      serviceAccountName: spire-server
      enableServiceLinks: false
      securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: spire-server
          image: IMAGE
          imagePullPolicy: IfNotPresent
          args: [server, run, -config, /run/spire/config/server.conf]
          ports: [{name: grpc, containerPort: 8081}, {name: health, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /ready, port: health}, periodSeconds: 1}
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: config, mountPath: /run/spire/config, readOnly: true}
            - {name: data, mountPath: /run/spire/data}
            - {name: tmp, mountPath: /tmp} # holds the admin API socket
      volumes:
        - {name: config, configMap: {name: spire-server}}
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
---
apiVersion: v1
kind: Service
metadata: {name: spire-server, namespace: spire}
spec: {selector: {app: spire-server}, ports: [{name: grpc, port: 8081, targetPort: grpc}]}
