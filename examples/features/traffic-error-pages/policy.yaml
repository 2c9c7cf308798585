apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: pages
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  errorPages:
  - {codes: [403], contentType: text/html, body: <h1>Staff only</h1>}
  - codes: [502, 503, 504]
    backendRef: {name: pages, port: 80}
    body: Please try again.
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: office
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: admin}
  clientIP: {allow: [192.0.2.0/24]}
