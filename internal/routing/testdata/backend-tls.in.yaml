# BackendTLSPolicy precedence and status. An invalid policy never falls back to plaintext.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: shop, name: ca}
data: {ca.crt: "@one"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: shop, name: no-ca}
data: {other: "@one"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: shop, name: garbage}
data: {ca.crt: "certificate"}
---
apiVersion: v1
kind: Secret
metadata: {namespace: shop, name: ca}
stringData: {ca.crt: "@other", tls.key: "@other"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: vault, name: elsewhere}
data: {ca.crt: "@one"}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: whole}
spec: {ports: [{name: https, port: 443, appProtocol: HTTPS}, {name: h2, port: 8443, appProtocol: kubernetes.io/h2c}, {name: dns, port: 53, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: parts}
spec: {ports: [{name: one, port: 443}, {name: two, port: 444, appProtocol: kubernetes.io/wss}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: udp}
spec: {ports: [{name: dns, port: 53, protocol: UDP}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: broken}
spec: {ports: [{name: a, port: 1}, {name: b, port: 2}, {name: c, port: 3}, {name: d, port: 4}, {name: e, port: 5}, {name: f, port: 6}, {name: g, port: 7}, {name: h, port: 8}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: lonely}
spec: {ports: [{name: one, port: 443}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: many}
spec: {ports: [{name: one, port: 443}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: whole, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: whole}]
  validation: {hostname: whole.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: another-whole, creationTimestamp: "2026-01-01T00:00:01Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: whole}]
  validation: {hostname: other.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: parts-of-all, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: parts}]
  validation: {hostname: all.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: part-two-b, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: parts, sectionName: two}]
  validation: {hostname: b.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: part-two-a, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: parts, sectionName: two}]
  validation:
    hostname: a.example.com
    subjectAltNames: [{type: URI, uri: "spiffe://example.com/a"}, {type: Hostname, hostname: "*.pods.example.com"}]
    caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}, {group: "", kind: Secret, name: ca}, {group: "", kind: ConfigMap, name: gone}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: part-three, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: parts, sectionName: three}]
  validation: {hostname: a.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: udp, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: udp}]
  validation: {hostname: a.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: gone, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: gone}]
  validation: {hostname: a.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: lonely, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: lonely}]
  validation: {hostname: a.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: many, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: many}, {group: "", kind: Service, name: lonely}]
  validation: {hostname: a.example.com, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-a, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: a}]
  validation: {hostname: a.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: gone}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-b, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: b}]
  validation: {hostname: a.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: no-ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-c, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: c}]
  validation: {hostname: a.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: garbage}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-d, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: d}]
  validation: {hostname: a.example.com, caCertificateRefs: [{group: example.com, kind: Bucket, name: ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-e, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: e}]
  validation: {hostname: a.example.com, wellKnownCACertificates: example.com/ours}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-f, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: f}]
  validation: {hostname: 10.0.0.1, wellKnownCACertificates: System}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata: {namespace: shop, name: broken-g, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  targetRefs: [{group: "", kind: Service, name: broken, sectionName: g}]
  validation: {hostname: a.example.com, caCertificateRefs: [{group: "", kind: ConfigMap, name: elsewhere}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: good, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [good.example.com]
  rules:
  - {matches: [{path: {value: /https}}], backendRefs: [{name: whole, port: 443}]}
  - {matches: [{path: {value: /h2}}], backendRefs: [{name: whole, port: 8443}]}
  - {matches: [{path: {value: /one}}], backendRefs: [{name: parts, port: 443}]}
  - {matches: [{path: {value: /two}}], backendRefs: [{name: parts, port: 444}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: broken, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{namespace: infra, name: web}]
  hostnames: [broken.example.com]
  rules:
  - {matches: [{path: {value: /a}}], backendRefs: [{name: broken, port: 1}]}
  - {matches: [{path: {value: /b}}], backendRefs: [{name: broken, port: 2}]}
  - {matches: [{path: {value: /c}}], backendRefs: [{name: broken, port: 3}]}
  - {matches: [{path: {value: /d}}], backendRefs: [{name: broken, port: 4}]}
  - {matches: [{path: {value: /e}}], backendRefs: [{name: broken, port: 5}]}
  - {matches: [{path: {value: /f}}], backendRefs: [{name: broken, port: 6}]}
  - {matches: [{path: {value: /g}}], backendRefs: [{name: broken, port: 7}]}
  - {matches: [{path: {value: /plaintext}}], backendRefs: [{name: broken, port: 8}]}
  - {matches: [{path: {value: /many}}], backendRefs: [{name: many, port: 443}, {name: gone, port: 443}, {name: udp, port: 53}]}
