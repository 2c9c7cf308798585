# The example's provider runs on this machine. A hosted provider needs no backendRef.
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: login
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop}
  oidc:
    issuer: http://127.0.0.1:18082/oidc
    backendRef: {name: login, port: 80}
    clientID: shop
    secretRef: {name: oidc-client}
    clientAuthentication: Post
    scopes: [email, groups]
    requiredClaims:
    - {claim: groups, values: [engineering]}
    claimHeaders:
    - {claim: email, header: X-Email}
    - {claim: groups, header: X-Groups, listFormat: CommaSeparated}
    forwardTokenCookies: false
---
apiVersion: v1
kind: Secret
metadata:
  name: oidc-client
stringData:
  client-secret: example-client-secret
