# This is a format string for the backend's port, a certificate and its key.
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: ours}, spec: {controllerName: config.aether.io/gateway-controller}}
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: aether-system}
spec: {proxy: {accessLogsEnabled: true, accessLogSuccessSampleRate: 0}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {clients: {http3: {enabled: true}}, backends: {retryBufferKiB: 32}} # The buffer is below the firewall's limit.
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: ours
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
  - {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: web}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: web}, type: kubernetes.io/tls, stringData: {tls.crt: %[2]q, tls.key: %[3]q}}
---
{apiVersion: v1, kind: Service, metadata: {name: shop}, spec: {ports: [{port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
ports: [{port: %[1]d}]
endpoints: [{addresses: [127.0.0.1]}]
---
apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata: {name: web}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}], firewall: {mode: Enforce}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec: {parentRefs: [{name: web}], hostnames: [shop.test], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata: {name: grpc}
spec: {parentRefs: [{name: web}], hostnames: [grpc.test], rules: [{backendRefs: [{name: shop, port: 80}]}]}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: buffered}
spec: {targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: buffered}], requestBuffering: Full}
