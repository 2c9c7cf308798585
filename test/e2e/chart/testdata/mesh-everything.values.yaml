# Overrides as many of the values that affect the mesh as possible.
images:
  agent: {repository: registry.example.com/agent, digest: "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"}
  registrar: {repository: registry.example.com/registrar, tag: v1.2.3}
  aetherctl: {repository: registry.example.com/aetherctl, tag: v1.2.3}
imagePullSecrets: [{name: registry}]
otel: {enabled: true, endpoint: "collector.example.com:4317", logs: true, traceSampleRate: 1, traceExport: true, tls: {enabled: true, caConfigMap: collector-ca, serverName: otel.example.com}}
spire: {enabled: true, trustDomain: example.org}
meshDomain: mesh.example.com
watchNamespaces: [shop]
controller:
  nodeSelector: {role: control}
  tolerations: [{key: control, operator: Exists, effect: NoSchedule}]
networkPolicy:
  enabled: true
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  discoveryFrom: [{podSelector: {matchLabels: {app.kubernetes.io/component: shared-proxy}}}]
mesh:
  receiveBufferKiB: 512
  streamWindowKiB: 4096
  enabled: true
  clusterName: west
  http: on-demand
  probeSources: [169.254.4.6, "fd00::"]
  excludedRuntimeClasses: [sandbox, vm]
  cni: {binDir: /home/kubernetes/bin, confDir: /var/lib/cni/net.d, netnsDir: /run/containerd/netns}
  agent:
    debug: true
    updateStrategy: OnDelete
    resources: {requests: {cpu: 200m}, limits: {memory: 1Gi}}
    envoy: {logLevel: info, maxConnections: 2000000, concurrency: 4, resources: {requests: {cpu: 4}, limits: {memory: 4Gi}}}
    podLabels: {team: mesh}
    podAnnotations: {example.com/scrape: "true"}
    nodeSelector: {mesh: "true"}
    tolerations: [{key: apps, operator: Exists}]
    affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: virtual, operator: DoesNotExist}]}]}}}
    priorityClassName: mesh
  registrar:
    replicas: 3
    debug: true
    resources: {requests: {cpu: 1}, limits: {memory: 2Gi}}
    podDisruptionBudget: {maxUnavailable: 50%}
    podLabels: {team: mesh}
    podAnnotations: {example.com/scrape: "true"}
    nodeSelector: {role: control}
    tolerations: [{key: control, operator: Exists, effect: NoSchedule}]
    topologySpreadConstraints: [{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]
    priorityClassName: system-cluster-critical
  removal: {hook: always, drainSeconds: 5, timeoutSeconds: 90}
