apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: https, protocol: HTTPS, port: 443, tls: {certificateRefs: [{name: cert}]}}
  - {name: vault, protocol: TLS, port: 443, hostname: "*.vault.example.com", tls: {mode: Passthrough}}
  - {name: dns-tcp, protocol: TCP, port: 53}
  - {name: dns-udp, protocol: UDP, port: 53}
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: eu}
spec:
  parentRefs: [{name: edge}]
  hostnames: [a.eu.vault.example.com]
  rules: [{backendRefs: [{name: vault-a, port: 8200}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata: {name: all-eu}
spec:
  parentRefs: [{name: edge}]
  hostnames: ["*.eu.vault.example.com"]
  rules: [{backendRefs: [{name: vault, port: 8200}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: dns}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: dns, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata: {name: dns-copy}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: other, port: 53}]}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: UDPRoute
metadata: {name: dns}
spec:
  parentRefs: [{name: edge}]
  rules: [{backendRefs: [{name: dns, port: 53, weight: 3}, {name: dns, port: 54}]}]
---
apiVersion: v1
kind: Service
metadata: {name: dns}
spec:
  ports: [{name: dns, port: 53, protocol: UDP}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: dns, labels: {kubernetes.io/service-name: dns}}
addressType: IPv4
ports: [{name: dns, port: 5353, protocol: UDP}]
endpoints: [{addresses: [10.0.0.1]}]
