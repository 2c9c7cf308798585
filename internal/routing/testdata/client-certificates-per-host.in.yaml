# A hostname without a valid CA is reported, and the rest of its listener is served. A class's CA needs a ReferenceGrant.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller, parametersRef: {group: config.aether.io, kind: GatewayParameters, namespace: system, name: class}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: system, name: class}
spec: {clients: {tls: {clientCertificates: [{hostname: a.example.com, caCertificateRefs: [{kind: ConfigMap, name: ca}]}]}}}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {namespace: infra, name: own}
spec:
  clients:
    tls:
      clientCertificates:
      - {hostname: a.example.com, caCertificateRefs: [{kind: ConfigMap, name: ca}]}
      - {hostname: b.example.com, caCertificateRefs: [{kind: Secret, name: missing}]}
      - {hostname: c.example.net, caCertificateRefs: [{kind: ConfigMap, name: ca}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: infra, name: ca}
data: {ca.crt: "@one"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: own}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: own}}
  listeners:
  - {name: https, port: 443, protocol: HTTPS, hostname: "*.example.com", tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: inherits}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: https, port: 444, protocol: HTTPS, hostname: a.example.com, tls: {certificateRefs: [{name: cert}]}}
---
apiVersion: v1
kind: Secret
metadata: {namespace: infra, name: cert}
type: kubernetes.io/tls
stringData: {tls.crt: "@one", tls.key: "@one"}
