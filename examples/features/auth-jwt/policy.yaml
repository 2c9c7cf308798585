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
        configMapRef: {name: keys}
    requiredClaims:
    - {claim: groups, values: [admins]}
    claimHeaders:
    - {claim: sub, header: X-User}
