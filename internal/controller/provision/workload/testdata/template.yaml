metadata:
  labels:
    app.kubernetes.io/name: aether
    app.kubernetes.io/instance: aether
    app.kubernetes.io/component: shared-proxy
  annotations:
    checksum/discovery: "1"
spec:
  serviceAccountName: coxswain-shared-proxy
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 60
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile: {type: RuntimeDefault}
  topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: ScheduleAnyway
    labelSelector: {matchLabels: {app.kubernetes.io/component: shared-proxy}}
  initContainers:
  - name: aether-proxy
    image: aether.io/aether-proxy:v1
    restartPolicy: Always
    args:
    - --scope=shared
    - --proxy-id=$(POD_NAME)
    - --discovery-endpoint=https://coxswain-controller-discovery.aether-system.svc:50051
    - --discovery-bootstrap-endpoint=https://coxswain-controller-discovery.aether-system.svc:50052
    - --discovery-server-id=spiffe://cluster.local/ns/aether-system/sa/aether-controller
    - --drain-socket=/var/run/aether/drain.sock
    - --drain-delay=5s
    - --drain-timeout=45s
    env:
    - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
    lifecycle:
      preStop: {exec: {command: [/usr/local/bin/aether-proxy, drain, --drain-socket=/var/run/aether/drain.sock, --timeout=50s]}}
    resources: {requests: {cpu: 50m, memory: 64Mi}}
    securityContext: &restricted
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
    - {name: run, mountPath: /var/run/aether}
    - {name: discovery-token, mountPath: /var/run/secrets/coxswain/discovery-token, readOnly: true}
    - {name: trust-bundle, mountPath: /var/run/secrets/coxswain/trust-bundle, readOnly: true}
  containers:
  - name: envoy
    image: docker.io/envoyproxy/envoy:v1.40.0
    command: [envoy, --config-path, /var/run/aether/envoy.json, --drain-time-s, "40"]
    lifecycle:
      preStop: {httpGet: {path: /drained, port: 8082}}
    resources: {requests: {cpu: 100m, memory: 128Mi}}
    securityContext: *restricted
    volumeMounts:
    - {name: run, mountPath: /var/run/aether}
  volumes:
  - {name: run, emptyDir: {medium: Memory}}
  - name: discovery-token
    projected: {sources: [{serviceAccountToken: {path: token, audience: coxswain-discovery}}]}
  - name: trust-bundle
    configMap: {name: coxswain-discovery-trust, optional: true}
