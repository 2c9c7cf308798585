# A Gateway with a backend client certificate gets separate clusters, but only for TLS backends.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: anonymous, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: known, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  tls: {backend: {clientCertificateRef: {name: client}}}
  listeners: [{name: http, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: broken, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  tls: {backend: {clientCertificateRef: {name: gone}}}
  listeners: [{name: http, port: 82, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: not-granted, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  tls: {backend: {clientCertificateRef: {name: client, namespace: vault}}}
  listeners: [{name: http, port: 83, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: granted, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  tls: {backend: {clientCertificateRef: {name: granted, namespace: vault}}}
  listeners: [{name: http, port: 84, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: client}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: vault, name: client}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: vault, name: granted}
type: kubernetes.io/tls
stringData: {tls.crt: "@other", tls.key: "@other"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: vault, name: infra}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: infra}]
  to: [{group: "", kind: Secret, name: granted}]
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: shop, name: ca}
data: {ca.crt: "@one"}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: secure}
spec: {ports: [{name: https, port: 443}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: plain}
spec: {ports: [{name: http, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: secure, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: secure}]
  validation: {hostname: secure.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: r, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs:
  - {namespace: infra, name: anonymous}
  - {namespace: infra, name: known}
  - {namespace: infra, name: broken}
  - {namespace: infra, name: not-granted}
  - {namespace: infra, name: granted}
  hostnames: [r.example.com]
  rules:
  - {matches: [{path: {value: /secure}}], backendRefs: [{name: secure, port: 443}]}
  - {matches: [{path: {value: /plain}}], backendRefs: [{name: plain, port: 80}]}
