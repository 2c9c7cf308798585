apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: ask
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  external:
    protocol: HTTP
    backendRef: {name: authz, port: 80}
    path: /check?site=shop
    method: GET
    allowAny2xx: true
    signInURL: https://login.example.com/start
    identityHeaders: [X-User]
