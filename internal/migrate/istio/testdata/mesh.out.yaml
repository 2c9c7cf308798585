# warning: routes in the mesh match paths without normalizing them, and retry no error responses by default
# warning: pods in Istio and pods in Aether have no identity for each other, so strict pods refuse the other mesh's calls; move callers together with their servers
# warning: the mesh does not normalize paths, so a rule for paths can deny a request with dot segments, repeated slashes or percent-encoding that Istio allows
# warning: allows more than Istio: a call to a pod IP has its caller's identity, and a node can send any request to the probe ports of its pods
# info: the policies for pods take effect once their namespaces have the label aether.io/managed=true: shop

# AuthorizationPolicy/shop/no-admin: different
# warning: AuthorizationPolicy/shop/no-admin: spec.rules[0]: the rule needs a list of ports, so it has those that Services or containers declare, and other ports are denied
# warning: AuthorizationPolicy/shop/no-admin: spec.rules[0]: port 9090 declares no protocol and is parsed as HTTP; if it carries another protocol, set its appProtocol to tcp and convert again
# warning: AuthorizationPolicy/shop/no-admin: spec.rules[0]: a denied path is denied in every spelling, such as in upper case or without its final slash
# warning: AuthorizationPolicy/shop/no-admin: AccessPolicy no-admin-ports allows all callers on the declared ports, to close the others; delete it if you add Allow rules for these pods
# warning: AuthorizationPolicy/shop/no-admin: AccessPolicy/shop/no-admin: spec.rules[0].ports[1]: the rule makes the mesh parse port 9090 as HTTP even in audit mode, although no Service of the pods carries it as HTTP; unescaped UTF-8 in a URL then gets 400, a repeated Content-Length gets 502, and a login that is tied to a connection is lost (AET3260)
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:AuthorizationPolicy/shop/no-admin
  name: no-admin
  namespace: shop
spec:
  podSelector:
    matchLabels:
      app: stock
  rules:
  - action: Deny
    from:
    - namespace: web
    http:
    - paths:
      - /admin*
    ports:
    - 8080
    - 9090
  - action: Deny
    from:
    - namespace: web
    ports:
    - 5432
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:AuthorizationPolicy/shop/no-admin
  name: no-admin-ports
  namespace: shop
spec:
  podSelector:
    matchLabels:
      app: stock
  rules:
  - action: Allow
    from:
    - namespace: '*'
    ports:
    - 5432
    - 8080
    - 9090

# DestinationRule/shop/cart: different
# warning: DestinationRule/shop/cart: spec.trafficPolicy.loadBalancer: a key can map to another pod than in Istio
# warning: DestinationRule/shop/cart: spec.trafficPolicy.connectionPool: the callers on a node share the limits, while each pod has its own in Istio
# warning: DestinationRule/shop/cart: TrafficPolicy/shop/cart: spec.loadBalancer.hash.name: the mesh carries port 5432 of Service shop/cart as TCP, and does not apply loadBalancer.hash.name there; set the port's appProtocol to http and use the HTTP mode declared, or select another port with sectionName (AET3332)
# warning: DestinationRule/shop/cart: TrafficPolicy/shop/cart-back: spec.loadBalancer.hash.name: the mesh carries port 5432 of Service shop/cart-back as TCP, and does not apply loadBalancer.hash.name there; set the port's appProtocol to http and use the HTTP mode declared, or select another port with sectionName (AET3332)
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:DestinationRule/shop/cart
  name: cart
  namespace: shop
spec:
  circuitBreaker:
    maxConnections: 100
  loadBalancer:
    hash:
      generateCookie: {}
      name: session
      source: Cookie
    type: ConsistentHash
  targetRefs:
  - group: ""
    kind: Service
    name: cart
---
apiVersion: v1
kind: Service
metadata:
  annotations:
    config.aether.io/migrated-from: istio:DestinationRule/shop/cart
  name: cart-back
  namespace: shop
spec:
  ports:
  - name: http
    port: 80
    protocol: TCP
    targetPort: web
  - name: tcp-db
    port: 5432
    protocol: TCP
    targetPort: 5432
  selector:
    app: cart
    tier: back
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:DestinationRule/shop/cart
  name: cart-back
  namespace: shop
spec:
  circuitBreaker:
    maxConnections: 100
  loadBalancer:
    hash:
      generateCookie: {}
      name: session
      source: Cookie
    type: ConsistentHash
  targetRefs:
  - group: ""
    kind: Service
    name: cart-back

# PeerAuthentication/shop/cart: identical
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:PeerAuthentication/shop/cart
  name: cart-plaintext
  namespace: shop
spec:
  plaintextPorts:
  - port: 9090
  podSelector:
    matchLabels:
      app: cart

# PeerAuthentication/shop/stock: identical
# info: PeerAuthentication/shop/stock: any AccessPolicy makes its pods refuse plaintext, so this one denies only a ServiceAccount that does not exist
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:PeerAuthentication/shop/stock
  name: stock
  namespace: shop
spec:
  podSelector:
    matchLabels:
      app: stock
  rules:
  - action: Deny
    from:
    - namespace: shop
      serviceAccount: no-such-account

# ServiceEntry/edge/payments: different
# warning: ServiceEntry/edge/payments: spec.hosts: only the addresses of these hosts are reachable, while Istio accepts any dialed address

# ServiceEntry/edge/private: identical

# ServiceEntry/shop/db: different
# warning: ServiceEntry/shop/db: spec.addresses: the mesh answers no DNS queries, so pods must dial these addresses, or names that the cluster's DNS resolves to them

# Sidecar/shop/default: different
# warning: Sidecar/shop/default: a denied request gets 403 instead of 502, and nodes and the pods behind Services are always reachable
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:ServiceEntry/edge/payments,istio:ServiceEntry/shop/db,istio:Sidecar/shop/default
  name: default
  namespace: shop
spec:
  allow:
  - hostnames:
    - pay.example.com
    ports:
    - 443
  - hostnames:
    - pay.example.com
    match: Address
    ports:
    - 22
  - cidrs:
    - 198.51.100.7/32
    ports:
    - 5432
  podSelector:
    matchExpressions:
    - key: app
      operator: NotIn
      values:
      - stock

# Sidecar/shop/stock: identical
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Sidecar/shop/stock
  name: stock
  namespace: shop
spec:
  allow:
  - cidrs:
    - 0.0.0.0/0
    - ::/0
  podSelector:
    matchLabels:
      app: stock

# Telemetry/shop/default: identical
---
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Telemetry/shop/default
  name: default
  namespace: shop
spec:
  proxy:
    accessLogsEnabled: true
    traceSampleRate: 0.1
    tracingEnabled: true

# VirtualService/shop/cart: different
# warning: VirtualService/shop/cart: spec.http[0].rewrite: in the mesh, the prefix matches and replaces whole segments
# warning: VirtualService/shop/cart: spec.http[1]: do not rely on the suffix -shadow in the Host of a mirrored request
# warning: VirtualService/shop/cart: spec.http[1].retries: retry needs Gateway API v1.7 or the experimental CRDs, and has no backoff in the mesh
# warning: VirtualService/shop/cart: spec.http[1].retries: only connection failures and the listed HTTP statuses are retried, but no gRPC statuses
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: istio:VirtualService/shop/cart
  name: cart
  namespace: shop
spec:
  parentRefs:
  - group: ""
    kind: Service
    name: cart
    namespace: shop
    port: 80
  rules:
  - backendRefs:
    - name: stock
      port: 80
    filters:
    - type: URLRewrite
      urlRewrite:
        path:
          replacePrefixMatch: /
          type: ReplacePrefixMatch
    matches:
    - path:
        type: PathPrefix
        value: /stock/
    name: http-0
  - backendRefs:
    - name: cart
      port: 80
      weight: 90
    - filters:
      - requestHeaderModifier:
          set:
          - name: x-share
            value: 10%
        type: RequestHeaderModifier
      name: cart-back
      port: 80
      weight: 10
    filters:
    - requestMirror:
        backendRef:
          name: stock
          port: 80
        fraction:
          denominator: 1000000
          numerator: 5000
      type: RequestMirror
    name: http-1
    retry:
      attempts: 2
      codes:
      - 503

# info: objects: 5 identical, 6 different, 0 unsupported
