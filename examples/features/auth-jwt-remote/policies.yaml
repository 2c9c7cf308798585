apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: api
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  jwt:
    providers:
    - issuer: https://login.example.com
      audiences: [shop]
      keys:
        remote:
          url: https://login.example.com/jwks.json
          backendRef: {name: login, port: 80}
    requiredClaims:
    - {claim: groups, values: [admins]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: login
spec:
  targetRefs:
  - {group: "", kind: Service, name: login}
  validation:
    hostname: login.example.com
    caCertificateRefs:
    - {group: "", kind: ConfigMap, name: internal-ca}
