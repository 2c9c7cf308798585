apiVersion: config.aether.io/v1
kind: InspectionPolicy
metadata:
  name: redact
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  processor:
    backendRef: {name: redactor, port: 80}
    request: BufferedBody
    response: Headers
