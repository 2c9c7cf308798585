---
# Source: aether/templates/poddisruptionbudgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aether-controller
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: controller
---
# Source: aether/templates/poddisruptionbudgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: aether-registrar
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: registrar
---
# Source: aether/templates/poddisruptionbudgets.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: coxswain-shared-proxy
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: shared-proxy
spec:
  maxUnavailable: 1
  # An unready pod must not block a node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: shared-proxy

---
# Source: aether/templates/agent.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-agent
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: agent
automountServiceAccountToken: false
---
# Source: aether/templates/registrar.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-registrar
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
automountServiceAccountToken: false
---
# Source: aether/templates/serviceaccounts.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-controller
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
automountServiceAccountToken: false
---
# Source: aether/templates/serviceaccounts.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: coxswain-shared-proxy
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: shared-proxy
automountServiceAccountToken: false

---
# Source: aether/templates/webhook.yaml
apiVersion: v1
kind: Secret
metadata:
  name: aether-controller-webhook
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
type: kubernetes.io/tls
data:
  ca.crt: MADE
  tls.crt: MADE
  tls.key: MADE
---
# Source: aether/templates/proxy-template.yaml
# The pod template for dedicated proxies. The controller adds each Gateway's settings.
apiVersion: v1
kind: ConfigMap
metadata:
  name: aether-proxy-template
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
data:
  pod.yaml: |
    metadata:
      labels:
        app.kubernetes.io/name: aether
      annotations:
        config.aether.io/min-ready-seconds: "0"
        config.aether.io/workers-from-cpu: "true"
    spec:
      serviceAccountName: coxswain-shared-proxy
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      nodeSelector:
        kubernetes.io/os: linux
      initContainers:
        - name: aether-proxy
          image: "aether.invalid/aether-proxy:0.5.0"
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args:
            - --scope=shared
            - --proxy-id=$(POD_NAME)
            - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
            - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
            - --discovery-trust-domain=cluster.local
            - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
            - --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
            - --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
            - --xds-socket=/var/run/aether/xds.sock
            - --envoy-admin-socket=/var/run/aether/admin.sock
            - --envoy-bootstrap=/var/run/aether/envoy.json
            - --envoy-probe-bind-address=[$(POD_IP)]:8084
            - --envoy-memory-limit=$(ENVOY_MEMORY_LIMIT)
            - --pod-ips=$(POD_IPS)
            - --last-good-dir=/var/run/aether/last-good
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            - --drain-socket=/var/run/aether/drain.sock
            - --drain-delay=5s
            - --drain-timeout=45s
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
            - name: POD_IPS
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIPs}}
            # Without a limit, this is the node's allocatable memory.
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
          readinessProbe:
            httpGet: {path: /servingz, port: health}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 30
            failureThreshold: 2
          lifecycle:
            preStop:
              exec: {command: [/usr/local/bin/aether-proxy, drain, --drain-socket=/var/run/aether/drain.sock, --timeout=60s]}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether}
            - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
            - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
      containers:
        - name: envoy
          image: "docker.io/envoyproxy/envoy:v1.40.0"
          imagePullPolicy: IfNotPresent
          command:
            - envoy
            - --config-path
            - /var/run/aether/envoy.json
            - --log-level
            - "warning"
            - --concurrency
            - "2"
            - --drain-strategy
            - immediate
            - --disable-hot-restart
            - --log-format-escaped
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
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
          readinessProbe:
            httpGet: {path: /servingz, port: 8082}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              httpGet: {path: /drained, port: 8082}
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether}
      volumes:
        - name: run
          emptyDir: {medium: Memory}
        - name: discovery-token
          projected:
            sources:
              - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: 3600}
        - name: trust-bundle
          configMap: {name: coxswain-discovery-trust}

---
# Source: aether/templates/controller-rbac.yaml
# The controller's cluster-wide permissions: a Gateway can reference objects in any namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-controller:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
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
    verbs: [get, list, watch, patch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status]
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
  # Check whether the node of a terminating agent gets another agent.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [config.aether.io]
    resources: [authpolicies, trafficpolicies, inspectionpolicies]
    verbs: [get, list, watch]
  - apiGroups: [config.aether.io]
    resources: [authpolicies/status, trafficpolicies/status, inspectionpolicies/status]
    verbs: [update]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [backendtlspolicies, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes]
    verbs: [get, list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [backendtlspolicies/status, httproutes/status, grpcroutes/status, tlsroutes/status, tcproutes/status, udproutes/status]
    verbs: [update]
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
  # Write the condition aether.io/Meshed.
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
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
---
# Source: aether/templates/registrar.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-registrar:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
rules:
  - apiGroups: [""]
    resources: [services, pods]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [referencegrants]
    verbs: [list, watch]
---
# Source: aether/templates/registrar.yaml
# Agents need the zone label of their node to apply topology hints, and node addresses to capture node ports.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-registrar-nodes:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
---
# Source: aether/templates/view-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-view:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: view
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses, gateways, listenersets, referencegrants, backendtlspolicies, httproutes, grpcroutes, tlsroutes, tcproutes, udproutes]
    verbs: [get, list, watch]
  - apiGroups: [config.aether.io]
    resources: [accesspolicies, authpolicies, egresspolicies, inspectionpolicies, trafficpolicies, gatewayparameters, ingressparameters, meshconfigs]
    verbs: [get, list, watch]

---
# Source: aether/templates/controller-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aether-controller:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "aether-controller:aether-system"}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: aether-system}
---
# Source: aether/templates/registrar.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aether-registrar:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "aether-registrar:aether-system"}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: aether-system}
---
# Source: aether/templates/registrar.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aether-registrar-nodes:aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "aether-registrar-nodes:aether-system"}
subjects:
  - {kind: ServiceAccount, name: aether-registrar, namespace: aether-system}
---
# Source: aether/templates/controller-rbac.yaml
# The controller's permissions in the release namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-controller
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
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
    resourceNames: [aether-mesh-config]
    verbs: [create, patch]
  # Check whether the node of a terminating agent gets another agent.
  - apiGroups: [apps]
    resources: [daemonsets]
    resourceNames: [aether-agent]
    verbs: [get]
  # Detach draining agents from their DaemonSet, and end a drain that blocks a new agent.
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch, delete]
---
# Source: aether/templates/controller-rbac.yaml
# The controller creates and rotates the CA Secret only in mode auto.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-controller-ca
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: ["coxswain-discovery-ca"]
    verbs: [update]
---
# Source: aether/templates/controller-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aether-controller
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aether-controller}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: aether-system}
---
# Source: aether/templates/controller-rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aether-controller-ca
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aether-controller-ca}
subjects:
  - {kind: ServiceAccount, name: aether-controller, namespace: aether-system}

---
# Source: aether/templates/discovery-service.yaml
apiVersion: v1
kind: Service
metadata:
  name: coxswain-controller-discovery
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
spec:
  selector:
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
  ports:
    - {name: stream, port: 50051, targetPort: stream}
    - {name: bootstrap, port: 50052, targetPort: bootstrap}

---
# Source: aether/templates/registrar.yaml
apiVersion: v1
kind: Service
metadata:
  name: aether-registrar
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
spec:
  selector:
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
  ports:
    - {name: stream, port: 8443, targetPort: stream}
---
# Source: aether/templates/webhook.yaml
apiVersion: v1
kind: Service
metadata:
  name: aether-controller-webhook
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
spec:
  selector:
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
  ports:
    - {name: webhook, port: 443, targetPort: webhook}
---
# Source: aether/templates/agent.yaml
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: aether-agent
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: agent
spec:
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 2, maxUnavailable: 0}
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: agent
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aether
        app.kubernetes.io/instance: aether
        app.kubernetes.io/component: agent
      annotations:
        cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false"
    spec:
      serviceAccountName: aether-agent
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 3615
      securityContext:
        # Kubernetes gives added capabilities only to root.
        runAsUser: 0
        runAsGroup: 0
        # The default profile allows setns with SYS_ADMIN.
        seccompProfile: {type: RuntimeDefault}
        # The default AppArmor and SELinux policies restrict access to host files and to other pods' namespaces.
        appArmorProfile: {type: Unconfined}
        seLinuxOptions: {type: spc_t}
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: aether.io/agent
                operator: NotIn
                values:
                - disabled
              - key: eks.amazonaws.com/compute-type
                operator: NotIn
                values:
                - fargate
              - key: type
                operator: NotIn
                values:
                - virtual-kubelet
      priorityClassName: system-node-critical
      initContainers:
        - name: aether-agent
          image: "aether.invalid/aether-agent:0.5.0"
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args:
            - --pod-name=$(POD_NAME)
            - --node-name=$(NODE_NAME)
            - --node-ips=$(NODE_IPS)
            - --host-netns=/host/proc/1/ns/net
            - --memory-limit=$(AGENT_MEMORY_LIMIT)
            - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
            - --registrar-address=aether-registrar.aether-system.svc:8443
            - --mesh-config=/etc/aether/mesh-config.yaml
            - --mounted-registry-dir=/var/lib/aether/registry
            - --cni-socket=/var/run/aether/cni.sock
            - --cni-bin-dir=/host/opt/cni/bin
            - --cni-conf-dir=/host/etc/cni/net.d
            - "--netns-dir=/var/run/netns"
            - --xds-socket=/var/run/aether-agent/xds.sock
            - --envoy-admin-socket=/var/run/aether-agent/admin.sock
            - --envoy-bootstrap=/var/run/aether-agent/envoy.json
            - --last-good-dir=/var/run/aether-agent/last-good
            - --drain-socket=/var/run/aether-agent/drain.sock
            - --drain-timeout=3600s
            - --envoy-probe-bind-address=[$(POD_IP)]:8084
            - --envoy-memory-limit=$(ENVOY_MEMORY_LIMIT)
            - --envoy-receive-buffer-kib=0
            - --cluster-name=aether
            - --mesh-domain=aether.internal
            - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
            - --discovery-trust-domain=cluster.local
            - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
            - --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
            - --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            - --trace-sample-rate=0.1
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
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
            postStart:
              exec: {command: [/usr/local/bin/aether-cni, install-launcher, /var/run/aether-agent/launcher]}
            preStop:
              exec: {command: [/usr/local/bin/aether-agent, drain, --drain-socket=/var/run/aether-agent/drain.sock, --timeout=3615s]}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # SYS_ADMIN enters network namespaces and NET_ADMIN writes nftables rules. DAC_OVERRIDE is for
            # nodes on which root does not own the CNI directories. SYS_PTRACE opens the node's network namespace.
            capabilities: {drop: [ALL], add: [SYS_ADMIN, NET_ADMIN, DAC_OVERRIDE, SYS_PTRACE]}
          volumeMounts:
            - {name: host-proc, mountPath: /host/proc, readOnly: true}
            - {name: run, mountPath: /var/run/aether-agent}
            - {name: netns, mountPath: "/var/run/netns", mountPropagation: HostToContainer, readOnly: true}
            - {name: cni-socket, mountPath: /var/run/aether}
            - {name: registry, mountPath: /var/lib/aether/registry}
            - {name: cni-bin, mountPath: /host/opt/cni/bin}
            - {name: cni-conf, mountPath: /host/etc/cni/net.d}
            - {name: mesh-config, mountPath: /etc/aether, readOnly: true}
            - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
            - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
      containers:
        - name: envoy
          image: "docker.io/envoyproxy/envoy:v1.40.0"
          imagePullPolicy: IfNotPresent
          command:
            - /var/run/aether-agent/launcher
            - launch-envoy
            - $(CPU_LIMIT)
            - $(MEMORY_LIMIT)
            - envoy
            - --config-path
            - /var/run/aether-agent/envoy.json
            - --log-level
            - "warning"
            # A removed listener keeps its TCP connections for the drain time. It closes each HTTP connection
            # after the next response.
            - --drain-time-s
            - "600"
            - --drain-strategy
            - immediate
            - --disable-hot-restart
            - --log-format-escaped
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
            # Without limits, these are the node's allocatable CPUs and memory.
            - name: CPU_LIMIT
              valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.cpu, divisor: "1"}}
            - name: MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {containerName: envoy, resource: limits.memory, divisor: "1"}}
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
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # SYS_ADMIN opens sockets in the pods' network namespaces, and NET_ADMIN marks them.
            capabilities: {drop: [ALL], add: [SYS_ADMIN, NET_ADMIN]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether-agent}
            - {name: netns, mountPath: "/var/run/netns", mountPropagation: HostToContainer, readOnly: true}
      volumes:
        # Sockets, private keys and the last known good configuration.
        - name: run
          emptyDir: {medium: Memory}
        # For the network namespace of the node's first process. Some nodes refuse to mount only /proc/1/ns.
        - name: host-proc
          hostPath: {path: /proc}
        - name: netns
          hostPath: {path: "/var/run/netns", type: DirectoryOrCreate}
        - name: cni-socket
          hostPath: {path: /var/run/aether, type: DirectoryOrCreate}
        - name: registry
          hostPath: {path: /var/lib/aether/registry, type: DirectoryOrCreate}
        # No type, because the kubelet checks it in its own mounts, which lack this directory on Talos. The agent
        # reports a wrong path.
        - name: cni-bin
          hostPath: {path: "/opt/cni/bin"}
        # This must exist, so that a wrong path stops the pod and is reported in an Event.
        - name: cni-conf
          hostPath: {path: "/etc/cni/net.d", type: Directory}
        - name: mesh-config
          configMap: {name: aether-mesh-config, optional: true}
        - name: discovery-token
          projected:
            sources:
              - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: 18975}
        - name: trust-bundle
          configMap: {name: coxswain-discovery-trust}

---
# Source: aether/templates/controller.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aether-controller
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
spec:
  replicas: 2
  # Start the new pod before stopping the old one, so that proxies can always reach a controller.
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: controller
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aether
        app.kubernetes.io/instance: aether
        app.kubernetes.io/component: controller
      annotations:
        # Restart the controller when the template changes, because it is read only at startup.
        checksum/proxy-template: df231dacb84ec903c20b89a0c84fdeb9c1431f703dd473f8e7bbfc431abeb4a4
    spec:
      serviceAccountName: aether-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: controller
              app.kubernetes.io/instance: aether
              app.kubernetes.io/name: aether
          matchLabelKeys:
          - pod-template-hash
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: aether-controller
          image: "aether.invalid/aether-controller:0.5.0"
          imagePullPolicy: IfNotPresent
          args:
            - --release-namespace=aether-system
            - --release-name=aether
            - --gateway-class=coxswain
            - --shared-proxy-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance=aether,app.kubernetes.io/component=shared-proxy
            - --mesh-enabled
            - --agent-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance=aether,app.kubernetes.io/component=agent
            - --registrar-selector=app.kubernetes.io/name=aether,app.kubernetes.io/instance=aether,app.kubernetes.io/component=registrar
            - --detach-draining-agents
            - --proxy-template=/etc/aether/proxy-template/pod.yaml
            - --bind=0.0.0.0
            - --access-log=/dev/stdout
            - --ack-deadline=30s
            - --shared-proxy-memory=384Mi
            - --shared-proxy-listeners=2000
            - --shared-proxy-certificates=4000
            - --mesh-memory=402653184
            - --mesh-default-access=allow
            - --mesh-http=declared
            - --mesh-excluded-runtime-classes=gvisor,runsc,kata,kata-qemu,kata-clh,kata-cloud-hypervisor,kata-fc,kata-dragonball,kata-remote,kata-vm-isolation,kata-mshv-vm-isolation,kata-cc-isolation
            - --proxy-overlap=5m
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            - --webhook-bind-address=:9443
            - --webhook-certificate-dir=/etc/aether/webhook-certificate
            - --trace-sample-rate=0.1
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
            - name: AETHER_MEMORY_LIMIT
              valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: "1"}}
            - {name: COXSWAIN_DISCOVERY_CA_MODE, value: "auto"}
            - {name: COXSWAIN_DISCOVERY_CA_SECRET, value: "coxswain-discovery-ca"}
            - {name: COXSWAIN_DISCOVERY_CA_LIFETIME, value: "87600h"}
            - {name: COXSWAIN_DISCOVERY_CA_STEP_DEADLINE, value: "24h"}
            - {name: COXSWAIN_DISCOVERY_CA_BUNDLE_REFRESH, value: "3m"}
            - {name: COXSWAIN_DISCOVERY_SVID_TTL, value: "24h"}
            - {name: COXSWAIN_DISCOVERY_TRUST_DOMAIN, value: "cluster.local"}
            - {name: COXSWAIN_DISCOVERY_PORT, value: "50051"}
            - {name: COXSWAIN_DISCOVERY_BOOTSTRAP_PORT, value: "50052"}
          ports:
            - {name: stream, containerPort: 50051}
            - {name: bootstrap, containerPort: 50052}
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8082}
            - {name: webhook, containerPort: 9443}
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: proxy-template, mountPath: /etc/aether/proxy-template, readOnly: true}
            - {name: webhook-certificate, mountPath: /etc/aether/webhook-certificate, readOnly: true}
      volumes:
        - name: proxy-template
          configMap: {name: aether-proxy-template}
        - name: webhook-certificate
          secret: {secretName: aether-controller-webhook, defaultMode: 0440}

---
# Source: aether/templates/registrar.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: aether-registrar
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: registrar
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: registrar
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aether
        app.kubernetes.io/instance: aether
        app.kubernetes.io/component: registrar
    spec:
      serviceAccountName: aether-registrar
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: registrar
              app.kubernetes.io/instance: aether
              app.kubernetes.io/name: aether
          matchLabelKeys:
          - pod-template-hash
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      containers:
        - name: aether-registrar
          image: "aether.invalid/aether-registrar:0.5.0"
          imagePullPolicy: IfNotPresent
          args:
            - --pod-name=$(POD_NAME)
            - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
            - --grpc-address=:8443
            - --mesh-memory=402653184
            - --registry-backend=kubernetes
            - --cluster-name=aether
            - --mesh-domain=aether.internal
            - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
            - --discovery-trust-domain=cluster.local
            - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
            - --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
            - --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            - --trace-sample-rate=0.1
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
          ports:
            - {name: stream, containerPort: 8443}
            - {name: metrics, containerPort: 8080}
            - {name: health, containerPort: 8082}
          readinessProbe:
            httpGet: {path: /readyz, port: health}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
            - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
      volumes:
        - name: discovery-token
          projected:
            sources:
              - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: 3600}
        - name: trust-bundle
          configMap: {name: coxswain-discovery-trust}

---
# Source: aether/templates/shared-proxy.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: coxswain-shared-proxy
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: shared-proxy
spec:
  replicas: 2
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels:
      app.kubernetes.io/name: aether
      app.kubernetes.io/instance: aether
      app.kubernetes.io/component: shared-proxy
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aether
        app.kubernetes.io/instance: aether
        app.kubernetes.io/component: shared-proxy
    spec:
      serviceAccountName: coxswain-shared-proxy
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      nodeSelector:
        kubernetes.io/os: linux
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: shared-proxy
              app.kubernetes.io/instance: aether
              app.kubernetes.io/name: aether
          matchLabelKeys:
          - pod-template-hash
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      initContainers:
        - name: aether-proxy
          image: "aether.invalid/aether-proxy:0.5.0"
          imagePullPolicy: IfNotPresent
          restartPolicy: Always
          args:
            - --scope=shared
            - --proxy-id=$(POD_NAME)
            - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
            - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
            - --discovery-trust-domain=cluster.local
            - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
            - --discovery-sa-token-path=/var/run/secrets/coxswain/discovery-token/token
            - --discovery-ca-bundle-path=/var/run/secrets/coxswain/trust-bundle/ca.crt
            - --xds-socket=/var/run/aether/xds.sock
            - --envoy-admin-socket=/var/run/aether/admin.sock
            - --envoy-bootstrap=/var/run/aether/envoy.json
            - --envoy-probe-bind-address=[$(POD_IP)]:8084
            - --envoy-memory-limit=$(ENVOY_MEMORY_LIMIT)
            - --pod-ips=$(POD_IPS)
            - --last-good-dir=/var/run/aether/last-good
            - --inspect-port=8083
            - --metrics-bind-address=:8080
            - --health-probe-bind-address=:8082
            - --drain-socket=/var/run/aether/drain.sock
            - --drain-delay=5s
            - --drain-timeout=45s
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
            - name: POD_IP
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIP}}
            - name: POD_IPS
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: status.podIPs}}
            # Without a limit, this is the node's allocatable memory.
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
          readinessProbe:
            httpGet: {path: /servingz, port: health}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /healthz, port: health}
            periodSeconds: 10
            timeoutSeconds: 30
            failureThreshold: 2
          lifecycle:
            preStop:
              exec: {command: [/usr/local/bin/aether-proxy, drain, --drain-socket=/var/run/aether/drain.sock, --timeout=60s]}
          resources:
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 64Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether}
            - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
            - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
      containers:
        - name: envoy
          image: "docker.io/envoyproxy/envoy:v1.40.0"
          imagePullPolicy: IfNotPresent
          command:
            - envoy
            - --config-path
            - /var/run/aether/envoy.json
            - --log-level
            - "warning"
            - --concurrency
            - "2"
            - --drain-strategy
            - immediate
            - --disable-hot-restart
            - --log-format-escaped
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}
            # Identifies the pod in exported telemetry.
            - {name: OTEL_RESOURCE_ATTRIBUTES, value: "k8s.pod.name=$(POD_NAME),k8s.namespace.name=$(POD_NAMESPACE)"}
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
          readinessProbe:
            httpGet: {path: /servingz, port: 8082}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              httpGet: {path: /drained, port: 8082}
          resources:
            limits:
              memory: 1Gi
            requests:
              cpu: 100m
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: run, mountPath: /var/run/aether}
      volumes:
        - name: run
          emptyDir: {medium: Memory}
        - name: discovery-token
          projected:
            sources:
              - serviceAccountToken: {audience: coxswain-discovery, path: token, expirationSeconds: 3600}
        - name: trust-bundle
          configMap: {name: coxswain-discovery-trust}

---
# Source: aether/templates/webhook.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: aether-controller-webhook.aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: controller
  annotations:
    # AKS otherwise edits namespaceSelector, which conflicts with the next server-side apply.
    admissions.enforcer/disabled: "true"
webhooks:
  - name: meshconfig.config.aether.io
    clientConfig:
      service: {namespace: aether-system, name: aether-controller-webhook, path: /validate, port: 443}
      caBundle: MADE
    rules:
      - apiGroups: [config.aether.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [meshconfigs]
        scope: Namespaced
    matchPolicy: Equivalent
    # Keep MeshConfigs writable while the controller is down. The CRD still validates ranges.
    failurePolicy: Ignore
    sideEffects: None
    timeoutSeconds: 5
    admissionReviewVersions: [v1]

---
# Source: aether/templates/serviceaccounts.yaml
# Each ServiceAccount is an identity on the discovery channel. The proxies have no RBAC permissions.
---
# Source: aether/templates/gatewayclass.yaml
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
  annotations: {helm.sh/resource-policy: keep}
spec:
  controllerName: config.aether.io/gateway-controller

---
# Source: aether/templates/meshconfig.yaml
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  name: default
  namespace: aether-system
  labels:
    helm.sh/chart: aether-0.5.0
    app.kubernetes.io/version: "0.5.0"
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
  annotations: {helm.sh/resource-policy: keep}
spec: {}
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: aether-mesh-removal
  namespace: aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
automountServiceAccountToken: false
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-mesh-removal:aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: aether-mesh-removal-nodes:aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
rules:
  # Find the nodes that may fail to run a cleanup pod.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aether-mesh-removal:aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "aether-mesh-removal:aether-system"}
subjects:
  - {kind: ServiceAccount, name: aether-mesh-removal, namespace: aether-system}
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: aether-mesh-removal-nodes:aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "aether-mesh-removal-nodes:aether-system"}
subjects:
  - {kind: ServiceAccount, name: aether-mesh-removal, namespace: aether-system}
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: aether-mesh-removal
  namespace: aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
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
# Source: aether/templates/mesh-removal.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: aether-mesh-removal
  namespace: aether-system
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-weight: "-1"
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: aether-mesh-removal}
subjects:
  - {kind: ServiceAccount, name: aether-mesh-removal, namespace: aether-system}
---
# Source: aether/templates/mesh-removal.yaml
apiVersion: batch/v1
kind: Job
metadata:
  name: aether-mesh-removal
  namespace: aether-system
  labels:
    app.kubernetes.io/component: mesh-removal
    app.kubernetes.io/instance: aether
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: aether
    app.kubernetes.io/version: 0.5.0
    helm.sh/chart: aether-0.5.0
  annotations:
    helm.sh/hook: pre-delete
    # A failed Job stays, because its log names the problem.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  # A second attempt would exceed Helm's timeout. Repeating the Helm command continues the removal.
  backoffLimit: 0
  template:
    metadata:
      labels:
        app.kubernetes.io/name: aether
        app.kubernetes.io/instance: aether
        app.kubernetes.io/component: mesh-removal
    spec:
      restartPolicy: Never
      serviceAccountName: aether-mesh-removal
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      # Run on the nodes that the controller can run on.
      nodeSelector:
        kubernetes.io/os: linux
      containers:
        - name: aetherctl
          image: "aether.invalid/aetherctl:0.5.0"
          imagePullPolicy: IfNotPresent
          args:
            - mesh
            - remove
            - --yes
            - --release-namespace=aether-system
            - --drain=30s
            - --timeout=60s
            # The other flags apply only if the agent DaemonSet was deleted.
            - --image=aether.invalid/aether-agent:0.5.0
            - --image-pull-policy=IfNotPresent
            - --node-selector=kubernetes.io/os=linux
            - "--cni-bin-dir=/opt/cni/bin"
            - "--cni-conf-dir=/etc/cni/net.d"
            - "--netns-dir=/var/run/netns"
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}

