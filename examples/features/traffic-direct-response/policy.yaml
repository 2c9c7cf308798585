apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: status
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: status}
  directResponse: {statusCode: 200, contentType: application/json, body: '{"up": "100%"}'}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: metrics
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: metrics}
  directResponse: {statusCode: 403}
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: notes
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: notes}
  directResponse: {statusCode: 200, body: for the office}
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: office
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: notes}
  clientIP: {allow: [192.0.2.0/24]}
