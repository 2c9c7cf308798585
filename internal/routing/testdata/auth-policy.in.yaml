# The references of AuthPolicies, and the routes and status of those that cannot be enforced.
kind: GatewayClass
metadata: {name: ours}
spec: {controllerName: config.aether.io/gateway-controller}
---
kind: Gateway
metadata: {namespace: shop, name: web}
spec: {gatewayClassName: ours, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
kind: Service
metadata: {namespace: shop, name: cart}
spec: {ports: [{port: 80}]}
---
kind: Service
metadata: {namespace: auth, name: login}
spec: {ports: [{port: 80}]}
---
kind: Service
metadata: {namespace: auth, name: private}
spec: {ports: [{port: 80}]}
---
kind: Service
metadata: {namespace: shop, name: outside}
spec: {type: ExternalName, externalName: login.example.com, ports: [{port: 80}]}
---
kind: ReferenceGrant
metadata: {namespace: auth, name: login}
spec:
  from: [{group: config.aether.io, kind: AuthPolicy, namespace: shop}]
  to: [{group: "", kind: Service, name: login}]
---
kind: Secret
metadata: {namespace: shop, name: client}
stringData: {client-secret: hunter2, .htpasswd: "ann:hunter2"}
---
kind: HTTPRoute
metadata: {namespace: shop, name: cart}
spec:
  parentRefs: [{name: web}]
  rules:
  - {name: login, matches: [{path: {value: /login}}], backendRefs: [{name: cart, port: 80}]}
  - {name: no-grant, matches: [{path: {value: /no-grant}}], backendRefs: [{name: cart, port: 80}]}
  - {name: outside, matches: [{path: {value: /outside}}], backendRefs: [{name: cart, port: 80}]}
  - {name: plaintext, matches: [{path: {value: /plaintext}}], backendRefs: [{name: cart, port: 80}]}
  - {name: no-keys, matches: [{path: {value: /no-keys}}], backendRefs: [{name: cart, port: 80}]}
  - {name: empty-keys, matches: [{path: {value: /empty-keys}}], backendRefs: [{name: cart, port: 80}]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: login}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: login}]
  oidc:
    issuer: http://login.example.com
    authorizationEndpoint: http://login.example.com/authorize
    tokenEndpoint: {url: "http://login.example.com/token", backendRef: {namespace: auth, name: login, port: 80}}
    keys: {remote: {url: "http://login.example.com/keys", backendRef: {namespace: auth, name: login, port: 80}}}
    clientID: shop
    secretRef: {name: client}
---
kind: AuthPolicy
metadata: {namespace: shop, name: no-grant}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: no-grant}]
  external: {protocol: GRPC, backendRef: {namespace: auth, name: private, port: 80}}
---
kind: AuthPolicy
metadata: {namespace: shop, name: outside}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: outside}]
  jwt: {providers: [{issuer: a, keys: {remote: {url: "http://login.example.com/", backendRef: {name: outside, port: 80}}}}]}
---
kind: AuthPolicy
metadata: {namespace: shop, name: plaintext}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: plaintext}]
  basic: {secretRef: {name: client}, userHeader: Authorization}
---
kind: AuthPolicy
metadata: {namespace: shop, name: no-keys}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: no-keys}]
  apiKey: {secretRef: {name: missing}}
---
kind: Secret
metadata: {namespace: shop, name: empty}
---
kind: AuthPolicy
metadata: {namespace: shop, name: empty-keys}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: HTTPRoute, name: cart, sectionName: empty-keys}]
  apiKey: {secretRef: {name: empty}}
