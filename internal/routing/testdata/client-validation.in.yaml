# Default and per-port client certificate validation. Without a valid CA, HTTPS listeners are rejected; HTTP listeners are unaffected.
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
  tls:
    frontend:
      default: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}}
      perPort:
      - {port: 1443, tls: {validation: {mode: AllowInsecureFallback, caCertificateRefs: [{group: "", kind: ConfigMap, name: both}]}}}
      - {port: 2443, tls: {}}
      - {port: 3443, tls: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: nowhere}]}}}
      - {port: 4443, tls: {validation: {caCertificateRefs: [{group: "", kind: Service, name: ca}]}}}
      - {port: 5443, tls: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: ca, namespace: vault}]}}}
      - {port: 6443, tls: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: granted, namespace: vault}]}}}
      - {port: 7443, tls: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: garbage}, {group: "", kind: ConfigMap, name: ca}]}}}
  listeners:
  - {name: http, port: 80, protocol: HTTP}
  - {name: default, port: 443, protocol: HTTPS, hostname: a.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: default-too, port: 443, protocol: HTTPS, hostname: b.example.com, tls: {certificateRefs: [{name: cert}]}}
  - {name: fallback, port: 1443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: none, port: 2443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: missing, port: 3443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: kind, port: 4443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: not-granted, port: 5443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: granted, port: 6443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: one-of-two, port: 7443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: infra, name: ca}
data: {ca.crt: "@one"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: infra, name: both}
data: {ca.crt: "@one@other"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: infra, name: garbage}
data: {ca.crt: garbage}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: vault, name: ca}
data: {ca.crt: "@one"}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: vault, name: granted}
data: {ca.crt: "@one"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: vault, name: infra}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: infra}]
  to: [{group: "", kind: ConfigMap, name: granted}]
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
