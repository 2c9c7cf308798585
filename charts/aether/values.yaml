# Helm values for Aether. docs/reference/values.md is generated from these comments, and values.schema.json
# rejects unknown values.

# Container images.
images:
  # The aether-controller image.
  controller:
    # Image repository.
    repository: aether.invalid/aether-controller
    # Image tag. Defaults to the image that was pushed with the chart, or else to the chart's appVersion.
    tag: ""
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
  # The aether-proxy image, which runs next to each Envoy.
  proxy:
    # Image repository.
    repository: aether.invalid/aether-proxy
    # Image tag. Defaults to the image that was pushed with the chart, or else to the chart's appVersion.
    tag: ""
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
  # The aether-agent image, which also contains the CNI plugin. Used only by the mesh.
  agent:
    # Image repository.
    repository: aether.invalid/aether-agent
    # Image tag. Defaults to the image that was pushed with the chart, or else to the chart's appVersion.
    tag: ""
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
  # The aether-registrar image, which only the mesh uses.
  registrar:
    # Image repository.
    repository: aether.invalid/aether-registrar
    # Image tag. Defaults to the image that was pushed with the chart, or else to the chart's appVersion.
    tag: ""
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
  # The aetherctl image, which the Job that removes the mesh runs.
  aetherctl:
    # Image repository.
    repository: aether.invalid/aetherctl
    # Image tag. Defaults to the image that was pushed with the chart, or else to the chart's appVersion.
    tag: ""
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
  # The official, unmodified Envoy image.
  envoy:
    # Image repository.
    repository: docker.io/envoyproxy/envoy
    # Image tag. The default is the version that this release was tested with.
    tag: v1.40.0
    # Image digest (sha256:…). Overrides the tag.
    digest: ""
# Pull policy for all containers: Always, IfNotPresent or Never.
imagePullPolicy: IfNotPresent
# Pull Secrets in the release namespace, each as {name: …}. Namespaces with dedicated Gateways need Secrets
# with the same names.
imagePullSecrets: []

# User and group IDs of the controller, the registrar and all proxies. Only the mesh agents run as root.
podSecurity:
  # chart: use the IDs below. platform: omit them, for clusters that assign IDs at admission. auto: platform
  # if the cluster serves security.openshift.io/v1, otherwise chart.
  assignIDs: auto
  # User ID of all containers.
  runAsUser: 65532
  # Primary group ID of all containers.
  runAsGroup: 65532
  # Group ID that owns the pods' volumes.
  fsGroup: 65532

# Telemetry export using OTLP over gRPC. MeshConfigs inherit their defaults from these values.
otel:
  # Export the metrics of Aether's programs and of Envoy to the endpoint. Required for logs and
  # traceExport. Envoy's metrics are not exported if tls.caConfigMap is set. Prometheus scraping always works.
  enabled: false
  # Collector address as host:port. If empty, nothing is exported and access logs go to Envoy's standard
  # output.
  endpoint: ""
  # Export the logs of Aether's programs, in addition to standard error. Also enables access
  # logs by default.
  logs: false
  # Fraction of requests, and of operations in Aether's programs, to trace (0 to 1).
  traceSampleRate: 0.1
  # Export traces of Aether's programs. Also enables request tracing by default.
  traceExport: false
  # TLS to the collector. Without it, telemetry can be read or modified in transit. The controller and proxies
  # always use TLS with each other.
  tls:
    # Use TLS. Nothing is sent to a collector that fails verification.
    enabled: false
    # ConfigMap in the release namespace with the collector's CA certificates in ca.crt. If empty, the system
    # CAs are used.
    caConfigMap: ""
    # Name to verify in the collector's certificate. Defaults to the endpoint's host.
    serverName: ""
# SPIRE integration. Connections to the controller and the registrar always use the built-in CA.
spire:
  # Get the webhook certificate from SPIRE. With mesh.enabled, also get the SVIDs of meshed pods and gateway
  # proxies from it. Requires the csi.spiffe.io driver and registration entries. Changing it interrupts a
  # running mesh.
  enabled: false
  # Trust domain of the SPIRE server, and so of all mesh identities. Required with mesh.enabled.
  trustDomain: ""
  # Host path of the SPIRE agent's admin socket, used with mesh.enabled. The default is that of SPIRE's Helm chart.
  adminSocket: /run/spire/agent/sockets/csi.spiffe.io/admin/admin.sock
  # Shortest lifetime of the SVIDs that SPIRE issues to meshed pods. It sets only the threshold of the alert
  # AetherSVIDExpiring.
  svidTtl: 1h
# DNS suffix of mesh service names (SERVICE.NAMESPACE.meshDomain). "aetherctl mesh dns" configures CoreDNS for it.
meshDomain: aether.internal

# Up to 64 existing namespaces to manage in addition to the release namespace. Empty means all. If set, the
# controller cannot read objects in other namespaces and sees only the GatewayClass in gatewayClass.name.
# Releases in one cluster must not share a namespace or a GatewayClass; if two do, one is not Ready.
watchNamespaces: []

# The discovery channel between the controller and the proxies.
discovery:
  # The CA that issues controller and proxy certificates.
  ca:
    # auto: the controller creates and rotates the CA Secret. external: you provide the Secret, and the controller
    # has no permission to write Secrets.
    mode: auto
    # Secret in the release namespace that holds the CA in tls.crt and tls.key.
    secretName: coxswain-discovery-ca
    # Validity period of a CA that the controller creates. In mode auto, a rotation starts after two thirds
    # of the current CA's validity period.
    lifetime: 87600h
    # How long each step of a CA rotation waits for a proxy, agent or registrar. Empty means svidTtl.
    stepDeadline: ""
    # Longest time that a kubelet takes to update a mounted ConfigMap. A CA rotation waits this long before it
    # changes the controller's server certificates.
    bundleRefresh: 3m
  # Validity period of proxy and server certificates. They are renewed about halfway through.
  svidTtl: 24h
  # SPIFFE trust domain. Changing it changes the identity of the controller and every proxy.
  trustDomain: cluster.local
  # Controller port for configuration streams (mutual TLS).
  port: 50051
  # Controller port for certificate requests (TLS).
  bootstrapPort: 50052

# The MeshConfig "default" in the release namespace, from which all namespaces inherit.
meshConfig:
  # Create an empty MeshConfig at installation if none exists. Upgrading and uninstalling leave it unchanged.
  createDefault: true
  # The component that creates it. helm: the chart, on helm install and in all helm template output.
  # controller: the controller, once, recorded in ConfigMap RELEASE-seeded so that a deletion is permanent.
  # Use controller with tools that render and prune, such as Argo CD.
  seeder: helm

# The admission webhook, which rejects invalid MeshConfigs and warns about settings with no effect. API
# servers must be able to reach port 9443 of the controller.
webhook:
  # Enable the webhook. It fails open, so MeshConfigs stay writable while the controller is down.
  enabled: true
  # Source of the serving certificate. helm: generated at installation in Secret RELEASE-controller-webhook,
  # valid for 10 years and preserved by upgrades. self: issued in memory from the discovery CA by the
  # controller, which also maintains caBundle. Use self with tools that only render the chart, because each
  # rendering would generate a new certificate.
  certificate: helm

# The GatewayClass that selects Aether.
gatewayClass:
  # Create the GatewayClass. If false, create your own with controllerName
  # config.aether.io/gateway-controller. With watchNamespaces, its name must equal gatewayClass.name.
  create: true
  # Name of the GatewayClass. It is part of the names of the objects created for each Gateway.
  name: coxswain
  # Optional GatewayParameters with defaults for all Gateways of the class, as {name: …, namespace: …}.
  parameters: {}

# An IngressClass, with a Gateway named aether-ingress in the release namespace that serves its Ingresses on ports 80
# and 443. HTTPRoutes and ListenerSets of all watched namespaces can attach to that Gateway too.
ingress:
  # Create the IngressClass, the Gateway and their parameters. Disabling it deletes the Gateway and releases its address.
  enabled: false
  # Name of the IngressClass. It must be unique in the cluster.
  className: aether
  # Make it the cluster's default class, which also serves the Ingresses that name no class.
  default: false
  # Standard follows the Ingress specification. IngressNginx adds the annotations, defaults and matching of ingress-nginx.
  dialect: Standard
  # Names of other classes whose Ingresses are also served, for a trial beside their controller.
  additionalClasses: []
  # Serve the Ingresses that name no class, without being the default class.
  serveWithoutClass: false
  # Label selector for the namespaces whose Ingresses are served. If empty, all watched namespaces are served.
  namespaceSelector: {}
  # Write the Gateway's addresses to the status of each Ingress. external-dns then moves its records, so set it to false
  # during a trial.
  publishStatus: true
  # IP addresses or DNS names to write in place of the Gateway's addresses. Set it if the Gateway has no load balancer.
  publishAddresses: []
  # Service for requests that match no Ingress, as {name: …, namespace: …, port: …}. If empty, they get 404. A namespace
  # other than the release's needs a ReferenceGrant.
  defaultBackend: {}
  # TLS Secret in the release namespace for hosts without their own certificate. If empty, Helm generates a self-signed
  # certificate and keeps it across upgrades. Set it with tools that only render the chart, or each rendering has a new one.
  defaultCertificate: ""
  # Prefix of the annotations, if it is not nginx.ingress.kubernetes.io. Requires the dialect IngressNginx.
  annotationPrefix: ""
  # Values of the annotations that an Ingress does not set, as strings, by their names without the prefix. Requires the
  # dialect IngressNginx.
  defaultAnnotations: {}
  # Apply the snippet annotations of Ingresses. false requires the dialect IngressNginx.
  allowSnippets: true
  # Low, Medium, High or Critical. An Ingress with an annotation of a higher risk is not served. If empty, there is no
  # limit. Requires the dialect IngressNginx.
  maxAnnotationRisk: ""
  # Let auth-secret and auth-tls-secret name the Secrets of other namespaces. Requires the dialect IngressNginx.
  allowCrossNamespaceResources: false
  # Headers that the annotation custom-headers can set. If empty, it can set any. Requires the dialect IngressNginx.
  allowedResponseHeaders: []
  # Prefixes of the Ingress paths that need no credentials. If empty, only ACME challenges are exempt. Requires the
  # dialect IngressNginx.
  noAuthPaths: []
  # Prefixes of the Ingress paths that are not redirected to HTTPS. If empty, only ACME challenges are exempt. Requires
  # the dialect IngressNginx.
  noTLSRedirectPaths: []
  # nginx directives that follow the configuration-snippet of every Ingress. Those in a block http or server enclose it.
  # Requires the dialect IngressNginx.
  commonSnippet: ""
  # Strict-Transport-Security header of HTTPS responses. null selects one year with includeSubDomains, and "" omits the
  # header. Requires the dialect IngressNginx.
  strictTransportSecurity: null
  # Spec of the Gateway's GatewayParameters. ExternalName Services and auth-url hosts outside the cluster need
  # {backends: {allowExternalNames: true}}, which lets the author of any Ingress reach most addresses that the proxies can.
  gatewayParameters: {}

# The controller Deployment.
controller:
  # Number of replicas. All of them serve proxies, and the leader also writes statuses.
  replicas: 2
  # Time that a proxy has to acknowledge an update before it is reported as lagging.
  ackDeadline: 30s
  # How long a Gateway publishes both addresses after switching between shared and dedicated proxies. The old
  # address keeps working for a further fifth of this time.
  proxyOverlap: 5m
  # SPIRE agent socket, used with spire.enabled. The CSI volume is mounted at its directory, so only the file
  # name must match the agent's. With mesh.enabled, gateway proxies use the same name.
  spireWorkloadSocket: unix:///spiffe-workload-api/spire-agent.sock
  # Enable debug logging.
  debug: false
  # Resources of the controller container.
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 1Gi}
  # PodDisruptionBudget for the controller.
  podDisruptionBudget:
    # Create the PodDisruptionBudget.
    enabled: true
    # Maximum number or percentage of unavailable pods.
    maxUnavailable: 1
  # Additional pod labels.
  podLabels: {}
  # Additional pod annotations.
  podAnnotations: {}
  # Pod node selector, in addition to kubernetes.io/os=linux.
  nodeSelector: {}
  # Pod tolerations.
  tolerations: []
  # Pod affinity rules.
  affinity: {}
  # Topology spread constraints, without labelSelector. If empty, pods spread across nodes where possible.
  topologySpreadConstraints: []
  # Pod PriorityClass.
  priorityClassName: ""

# Settings for all proxies, shared and dedicated.
proxy:
  # Enable debug logging.
  debug: false
  # Accept IPv6 connections in proxy pods that have an IPv6 address. If false, listeners accept only IPv4.
  ipv6: true
  # Seconds that a new proxy pod must be ready before a rollout replaces the next one. Set it to the time that
  # your load balancer takes to start using a new pod.
  minReadySeconds: 0
  # The forward proxy for the https URLs that AuthPolicies call without a backendRef, such as hosted identity
  # providers. No other traffic uses it.
  forwardProxy:
    # URL of the forward proxy, such as http://proxy.example.com:3128. Empty means direct connections.
    url: ""
    # Hosts, domains and CIDRs to reach directly, as in NO_PROXY.
    noProxy: []
  # Resources of the aether-proxy container. The last known good configuration is stored in memory and counts
  # toward the limit.
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}
  # The Envoy container.
  envoy:
    # Log level: trace, debug, info, warning, error, critical or off.
    logLevel: warning
    # Number of worker threads. null means the CPU limit rounded up or, without a limit, the CPU request rounded
    # up and at least 2. 0 means one per CPU that Envoy detects.
    concurrency: null
    # Maximum number of client connections to each Envoy. 0 means one per 20 KiB of the memory limit, up to
    # 50,000.
    maxConnections: 0
    # Resources of the Envoy container. Envoy sheds load as it approaches the memory limit.
    resources:
      requests: {cpu: 100m, memory: 128Mi}
      limits: {memory: 1Gi}

# The proxies that serve all Gateways without dedicated proxies.
sharedProxy:
  # Number of replicas. Ignored with autoscaling or hostPorts. Use null if your own autoscaler sets the number.
  replicas: 2
  # Ports of the nodes that lead to one Gateway, for clusters without a load balancer.
  hostPorts:
    # Run the shared proxies as a DaemonSet with host ports. Changing it interrupts all shared Gateways. The release
    # namespace needs the Pod Security level privileged.
    enabled: false
    # The Gateway, as namespace/name. It must use the shared proxies. If empty, it is the Gateway of ingress.enabled.
    gateway: ""
    # Host port for the Gateway's port 80, or 0 for none.
    http: 80
    # Host port for the Gateway's port 443, or 0 for none. It carries no HTTP/3.
    https: 443
  # HorizontalPodAutoscaler for the shared proxies. It needs the resource metrics API.
  autoscaling:
    # Create the HorizontalPodAutoscaler.
    enabled: false
    # Minimum number of replicas.
    minReplicas: 2
    # Maximum number of replicas.
    maxReplicas: 10
    # Target CPU utilization, as a percentage of the pod's CPU requests.
    targetCPUUtilizationPercentage: 70
  # Quota for the estimated memory that one namespace's routes use in each shared Envoy. Routes over the quota
  # are rejected, newest first. 0 disables the quota. Keep it well below proxy.envoy.resources.limits.memory.
  memoryPerNamespace: 384Mi
  # Quota for the listeners of one namespace's Gateways and ListenerSets on the shared proxies. Listeners over
  # the quota are rejected, those of the newest objects first. 0 disables the quota.
  listenersPerNamespace: 2000
  # Quota for the certificateRefs of those listeners. A Secret counts once for each reference. 0 disables the quota.
  certificatesPerNamespace: 4000
  # Connection draining when a proxy shuts down.
  drain:
    # Seconds to keep serving normally after becoming unready, so that load balancers can stop sending
    # traffic. Also applies to dedicated proxies.
    delaySeconds: 5
    # Seconds until remaining connections are closed, including the delay. The pod's grace period is 15 s
    # longer.
    timeoutSeconds: 45
  # PodDisruptionBudget for the shared proxies.
  podDisruptionBudget:
    # Create the PodDisruptionBudget.
    enabled: true
    # Maximum number or percentage of unavailable pods.
    maxUnavailable: 1
  # Additional pod labels.
  podLabels: {}
  # Additional pod annotations.
  podAnnotations: {}
  # Pod node selector, in addition to kubernetes.io/os=linux.
  nodeSelector: {}
  # Pod tolerations.
  tolerations: []
  # Pod affinity rules.
  affinity: {}
  # Topology spread constraints, without labelSelector. If empty, pods spread across nodes where possible.
  topologySpreadConstraints: []
  # Pod PriorityClass.
  priorityClassName: ""

# Gateways that have their own proxies (GatewayParameters mode Dedicated).
dedicatedGateways:
  # Allow dedicated Gateways. If false, the controller has no permission to manage workloads, and writes Services
  # only in the release namespace. Existing dedicated proxies keep running without updates, so first move
  # their Gateways to the shared proxies.
  enabled: true

# Your Valkey or Redis, in which proxies count the rate limits that have "shared: true".
rateLimitStore:
  # host:port of the primary server. Include the namespace in the name of a Service. If empty, each proxy counts separately.
  address: ""
  # Connect with TLS, and verify the server's certificate.
  tls: true
  # Secret with the entries password, username, ca.crt, tls.crt and tls.key, as far as the server needs them. Shared proxies
  # use the one in the release namespace, and dedicated proxies the one in their Gateway's namespace.
  secretName: ""
  # Longest time that a request waits for the server, up to 900ms.
  timeout: 250ms
  # Installations with the same name here, and the same namespaces, share their counts. If empty, this one has its own.
  installation: ""

# A ClusterRole that Kubernetes adds to its roles view, edit and admin.
viewRole:
  # Let those roles read the Gateway API's and Aether's objects, which "aetherctl analyze -n" and "trace -n" need.
  enabled: true

# The service mesh: an agent with one Envoy on each node, a CNI plugin and the registrar.
mesh:
  # Install the mesh. The release namespace must allow privileged pods. Only one release in a cluster can
  # enable it.
  enabled: false
  # Name of this cluster in endpoint records, etcd keys and telemetry. Each cluster of a mesh needs its own.
  clusterName: aether
  # Default of the label aether.io/http on namespaces and Services. With declared, every Service port that declares
  # HTTP is handled as HTTP. With on-demand, it is carried as TCP until a route, or a MeshConfig's access logs, traces
  # or pod metrics, need HTTP. Applications cannot trust x-forwarded-client-cert on a port that is carried as TCP.
  http: declared
  # Default of the label aether.io/default-access on namespaces. It decides about the calls to a meshed pod for which
  # no AccessPolicy lists the allowed calls: allow them, deny them, or audit, which allows, logs and counts them.
  defaultAccess: allow
  # Whether the plaintextPorts of an AccessPolicy may open ports to callers without an identity. If false, those ports
  # stay closed, the rest of the policy applies, and its condition Applied is false.
  allowPlaintextPorts: true
  # Quota for the estimated memory that one namespace's Services and their routes use on each node. Services over
  # the quota stay outside the mesh, newest first. 0 disables the quota. null means 3/8 of
  # mesh.agent.envoy.resources.limits.memory, which is 384Mi by default, or 1536Mi without that limit.
  memoryPerNamespace: null
  # Fixed kernel memory for the unread data of each connection in the mesh, in KiB, from 128 to 65536. A transfer gets at
  # most this much per round trip. With 0 or null, the buffers between pods grow while memory is free.
  receiveBufferKiB: null
  # Flow control window of each HTTP/2 or gRPC stream between pods, in KiB, from 64 to 65536. A stream gets at most this
  # much per round trip, and a stalled one holds about as much on each of its nodes. null means 1536.
  streamWindowKiB: null
  # Additional IP addresses from which strict pods accept plaintext connections to their probe ports. The agent
  # finds the source address of the kubelet's probes itself, unless the network rewrites it.
  probeSources: []
  # RuntimeClasses whose pods stay outside the mesh, because their traffic bypasses the node's kernel. The
  # default lists the usual names for gVisor and Kata Containers.
  excludedRuntimeClasses: [gvisor, runsc, kata, kata-qemu, kata-clh, kata-cloud-hypervisor, kata-fc, kata-dragonball, kata-remote, kata-vm-isolation, kata-mshv-vm-isolation, kata-cc-isolation]
  # The container runtime's directories on each node.
  cni:
    # Directory of CNI plugin binaries.
    binDir: /opt/cni/bin
    # Directory of CNI configuration files.
    confDir: /etc/cni/net.d
    # Directory in which the runtime mounts the network namespaces of pods.
    netnsDir: /var/run/netns
    # Add the plugin to a copy of the primary CNI's configuration, 00-aether.conflist. Managed pods then wait for
    # the agent after a reboot even if the primary CNI rewrites its file. Only a running agent updates the copy.
    ownConfig: false
  # A taint that you put on new nodes, so that pods are not scheduled there before the agent is Ready.
  startupTaint:
    # Remove the taint from each node whose agent is Ready. This lets the controller list, watch and patch all
    # nodes. The controller, the registrar and the agent tolerate the taint.
    enabled: false
    # Key of the taint. The Cluster Autoscaler recognizes keys that start with
    # startup-taint.cluster-autoscaler.kubernetes.io/.
    key: aether.io/agent-not-ready
  # The agent DaemonSet.
  agent:
    # Enable debug logging.
    debug: false
    # RollingUpdate or OnDelete. With OnDelete, deleting an agent pod cuts its node's mesh connections until the
    # new pod is ready, so drain the node first.
    updateStrategy: RollingUpdate
    # Maximum number or percentage of nodes on which a rolling update starts a new agent pod next to the old one.
    # 0 stops the old pod first, which needs no spare capacity but cuts the node's mesh connections. null means
    # 2, or 10% if Helm finds the agents on more than 20 nodes.
    maxSurge: null
    # Maximum number or percentage of agent pods that a rolling update stops at once. Applies only if maxSurge is 0.
    maxUnavailable: 1
    # Maximum time for which a replaced agent pod keeps its open connections. TCP connections and streams that
    # last longer are cut. "aetherctl mesh end-drain" stops the pod earlier.
    drainSeconds: 3600
    # Let a rollout finish while the old pods drain. The controller gets permission to patch and delete pods in the
    # release namespace. With false, Helm's --wait includes the drain, so lower drainSeconds or raise --timeout.
    detachDraining: true
    # Resources of the aether-agent container. The last known good configuration is stored in memory and counts
    # toward the limit.
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 512Mi}
    # The Envoy container, which carries all mesh traffic of its node.
    envoy:
      # Log level: trace, debug, info, warning, error, critical or off.
      logLevel: warning
      # Number of worker threads, as in proxy.envoy.concurrency. With null, no CPU limit and a CPU request of at
      # most 2, each node gets one worker for every 4 CPUs, from 2 to 8.
      concurrency: null
      # Maximum number of client connections, as in proxy.envoy.maxConnections.
      maxConnections: 0
      # Resources of the Envoy container. Envoy sheds load as it approaches the memory limit.
      resources:
        requests: {cpu: 100m, memory: 128Mi}
        limits: {memory: 1Gi}
    # Additional pod labels.
    podLabels: {}
    # Additional pod annotations.
    podAnnotations: {}
    # Pod node selector, in addition to kubernetes.io/os=linux. Pods on nodes without an agent stay outside
    # the mesh, even in strict namespaces.
    nodeSelector: {}
    # Pod tolerations. The default tolerates every taint.
    tolerations: [{operator: Exists}]
    # Pod affinity rules. The chart also excludes Fargate and virtual-kubelet nodes, and nodes with the label
    # aether.io/agent=disabled.
    affinity: {}
    # Pod PriorityClass.
    priorityClassName: system-node-critical
  # The registrar Deployment, which streams Services and endpoints to the agents.
  registrar:
    # Registry backend: kubernetes for this cluster alone, or etcd to share exported Services with other clusters.
    backend: kubernetes
    # The etcd that the clusters share.
    etcd:
      # URLs of the etcd members, https://host:port.
      endpoints: []
      # Secret in the release namespace with the CA certificates of etcd (ca.crt), and this cluster's client
      # certificate (tls.crt and tls.key). Changes need no restart.
      secretName: ""
    # Interval at which the registrar compares its records with the backend, such as 1m. Empty means 30s.
    # Changes do not wait for it.
    syncInterval: ""
    # Number of replicas.
    replicas: 2
    # Enable debug logging.
    debug: false
    # Resources of the registrar container.
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 1Gi}
    # PodDisruptionBudget for the registrar.
    podDisruptionBudget:
      # Create the PodDisruptionBudget.
      enabled: true
      # Maximum number or percentage of unavailable pods.
      maxUnavailable: 1
    # Additional pod labels.
    podLabels: {}
    # Additional pod annotations.
    podAnnotations: {}
    # Pod node selector, in addition to kubernetes.io/os=linux.
    nodeSelector: {}
    # Pod tolerations.
    tolerations: []
    # Pod affinity rules.
    affinity: {}
    # Topology spread constraints, without labelSelector. If empty, pods spread across nodes where possible.
    topologySpreadConstraints: []
    # Pod PriorityClass.
    priorityClassName: ""
  # The Helm hook that runs "aetherctl mesh remove" before an uninstall, and before an upgrade that disables the
  # mesh. If no hook runs, as with helm rollback, run that command first.
  removal:
    # auto: include the hook only when Helm is connected to a cluster, because applying the output of helm
    # template would run it at once. always: also include the pre-delete hook in that output, for tools that
    # support it. never: omit the hook.
    hook: auto
    # Seconds that open connections can use the mesh after the last pod has left it.
    drainSeconds: 30
    # Seconds to wait for each of three steps: pods leaving, agents stopping and nodes being cleaned. Helm's
    # --timeout must cover all three and the drain.
    timeoutSeconds: 60

# Ingress NetworkPolicies for the controller, the shared proxies, the agents and the registrar. Egress is
# unrestricted, because backends and the collector can be anywhere.
networkPolicy:
  # Create the NetworkPolicies.
  enabled: false
  # NetworkPolicy peers that may scrape metrics (port 8080). Empty allows all.
  metricsFrom: []
  # Peers that may reach the discovery ports. Must include shared and dedicated proxies. Controllers, agents
  # and the registrar are always allowed. Empty allows all or, with the registry backend etcd, all pods of this cluster.
  discoveryFrom: []
  # Peers that may reach the webhook. Must include the API servers. Empty allows all.
  webhookFrom: []
  # Peers that may send traffic to the shared proxies. Empty allows all.
  trafficFrom: []

# Objects for the Prometheus Operator and Grafana. The alerts and the dashboard need the labels that the
# PodMonitors add.
monitoring:
  # PodMonitors for the controller, all proxies, the agents and the registrar, including Envoy's statistics.
  podMonitor:
    # Create the PodMonitors. Installation fails if the cluster lacks their CRD.
    enabled: false
    # Additional labels, such as those in the podMonitorSelector of your Prometheus.
    labels: {}
    # Scrape interval, such as 30s. If empty, the default of your Prometheus applies.
    interval: ""
    # Prometheus Operator metricRelabelings, for example to drop series.
    metricRelabelings: []
  # A PrometheusRule with alerts.
  prometheusRule:
    # Create the PrometheusRule. Installation fails if the cluster lacks its CRD.
    enabled: false
    # Additional labels, such as those in the ruleSelector of your Prometheus.
    labels: {}
    # Additional labels for every alert, for routing in Alertmanager.
    alertLabels: {}
    # Names of alerts to omit.
    disabledAlerts: []
  # A ConfigMap with a Grafana dashboard.
  dashboard:
    # Create the ConfigMap. It has the label grafana_dashboard=1, which Grafana's sidecar looks for.
    enabled: false
    # Additional labels. They can override grafana_dashboard.
    labels: {}
    # Annotations, such as the folder annotation of Grafana's sidecar.
    annotations: {}
