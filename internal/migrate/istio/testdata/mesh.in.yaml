apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {namespace: shop, name: cart}
spec:
  selector: {matchLabels: {app: cart}}
  mtls: {mode: STRICT}
  portLevelMtls: {9090: {mode: PERMISSIVE}}
---
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {namespace: shop, name: stock}
spec:
  selector: {matchLabels: {app: stock}}
  mtls: {mode: STRICT}
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {namespace: shop, name: no-admin}
spec:
  selector: {matchLabels: {app: stock}}
  action: DENY
  rules: [{from: [{source: {namespaces: [web]}}], to: [{operation: {paths: ["/admin*"]}}]}]
---
apiVersion: networking.istio.io/v1
kind: DestinationRule
metadata: {namespace: shop, name: cart}
spec:
  host: cart
  subsets: [{name: back, labels: {tier: back}}]
  trafficPolicy:
    loadBalancer: {consistentHash: {httpCookie: {name: session, ttl: 0s}}}
    connectionPool: {tcp: {maxConnections: 100}}
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {namespace: shop, name: cart}
spec:
  hosts: [cart]
  http:
  - match: [{uri: {prefix: /stock/}}]
    rewrite: {uri: /}
    route: [{destination: {host: stock}}]
  - route:
    - {destination: {host: cart}, weight: 90}
    - {destination: {host: cart, subset: back}, weight: 10, headers: {request: {set: {x-share: "10%%"}}}}
    mirror: {host: stock}
    mirrorPercentage: {value: 0.5}
    retries: {attempts: 2, retryOn: "503"}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {namespace: shop, name: default}
spec:
  outboundTrafficPolicy: {}
---
apiVersion: networking.istio.io/v1
kind: Sidecar
metadata: {namespace: shop, name: stock}
spec:
  workloadSelector: {labels: {app: stock}}
  outboundTrafficPolicy: {mode: ALLOW_ANY}
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {namespace: edge, name: payments}
spec:
  hosts: [pay.example.com]
  resolution: DNS
  ports: [{number: 443, protocol: TLS}, {number: 22, protocol: TCP}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {namespace: edge, name: private}
spec:
  hosts: [private.example.com]
  exportTo: [.]
  ports: [{number: 443, protocol: TLS}]
---
apiVersion: networking.istio.io/v1
kind: ServiceEntry
metadata: {namespace: shop, name: db}
spec:
  hosts: [db.example.com]
  addresses: [198.51.100.7]
  ports: [{number: 5432, protocol: TCP}]
---
apiVersion: telemetry.istio.io/v1
kind: Telemetry
metadata: {namespace: shop, name: default}
spec:
  accessLogging: [{}]
  tracing: [{randomSamplingPercentage: 10}]
