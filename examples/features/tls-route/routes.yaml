# The backend receives the TLS connection and presents its own certificate.
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: vault
spec:
  parentRefs:
  - {name: edge, sectionName: passthrough}
  hostnames: [eu.vault.example.com]
  rules:
  - backendRefs: [{name: vault, port: 443}]
---
# The Gateway presents its certificate, and the backend receives the decrypted bytes.
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  name: queue
spec:
  parentRefs:
  - {name: edge, sectionName: terminate}
  hostnames: [queue.example.com]
  rules:
  - backendRefs: [{name: queue, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - {name: edge, sectionName: https}
  rules:
  - backendRefs: [{name: shop, port: 80}]
