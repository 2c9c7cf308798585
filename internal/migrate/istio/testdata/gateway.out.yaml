# warning: pods in Istio and pods in Aether have no identity for each other, so strict pods refuse the other mesh's calls; move callers together with their servers
# warning: the mesh does not normalize paths, so a rule for paths can deny a request with dot segments, repeated slashes or percent-encoding that Istio allows
# warning: allows more than Istio: a call to a pod IP has its caller's identity, and a node can send any request to the probe ports of its pods
# info: the policies for pods take effect once their namespaces have the label aether.io/managed=true: shop

# AuthorizationPolicy/office/login: different
# warning: AuthorizationPolicy/office/login: spec.provider: a check also has the cookies and X-Forwarded headers, and gives 503 if it fails or takes more than 30 s
# warning: AuthorizationPolicy/office/login: a request without a route gets 404, and one without a required token 401

# AuthorizationPolicy/office/staff: different
# warning: AuthorizationPolicy/office/staff: a request without a route gets 404, and one without a required token 401

# AuthorizationPolicy/shop/from-gateway: identical
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:AuthorizationPolicy/shop/from-gateway
  name: from-gateway
  namespace: shop
spec:
  podSelector:
    matchLabels:
      app: cart
  rules:
  - action: Allow
    from:
    - namespace: edge
      serviceAccount: aether-ingress-coxswain
    - namespace: edge
      serviceAccount: istio-ingress

# DestinationRule/shop/pay: different
# warning: DestinationRule/shop/pay: spec.trafficPolicy.tls: only Gateways originate this TLS, without an identity in the mesh; other callers must use TLS themselves
# warning: DestinationRule/shop/pay: spec.trafficPolicy.tls: the server needs a certificate of a public CA, even if Istio's pods trust others or verify none
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:DestinationRule/shop/pay
  name: pay
  namespace: shop
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: pay
  validation:
    hostname: pay.example.com
    wellKnownCACertificates: System

# EnvoyFilter/edge/proxy-protocol: identical

---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  annotations:
    config.aether.io/migrated-from: istio:EnvoyFilter/edge/proxy-protocol,istio:Gateway/shop/web
  name: aether-ingress
  namespace: edge
spec:
  clients:
    headersWithUnderscores: Allow
    mergeSlashes: true
    proxyProtocol:
      mode: Require
    streamIdleTimeoutSeconds: 0
    tls:
      clientCertificates:
      - caCertificateRefs:
        - kind: Secret
          name: shop
        hostname: shop.example.com
      minVersion: "1.3"
  mode: Dedicated
  service:
    loadBalancerSourceRanges:
    - 192.0.2.0/24

# RequestAuthentication/office/staff: different
# warning: RequestAuthentication/office/staff: spec.jwtRules[0]: the application also receives the token
# warning: RequestAuthentication/office/staff: spec.jwtRules: on a Gateway, a token in the query is not verified, and such a request needs a bearer token too
# warning: RequestAuthentication/office/staff: a request without a route gets 404, and one without a required token 401

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:VirtualService/shop/shop
  name: shop
  namespace: shop
spec:
  retry:
    attempts: 3
    codes:
    - 409
    - 502
    - 503
    - 504
  rewrites:
  - path: /v1/$1
    pattern: ^/api/(.*)$
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: shop
    sectionName: api

---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Gateway/office/admin
  name: aether-admin
  namespace: office
spec:
  clients:
    headersWithUnderscores: Allow
    mergeSlashes: true
    streamIdleTimeoutSeconds: 0
  mode: Dedicated
  service:
    type: ClusterIP
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Gateway/office/admin
  name: office.authz
  namespace: edge
spec:
  from:
  - group: config.aether.io
    kind: AuthPolicy
    namespace: office
  to:
  - group: ""
    kind: Service
    name: authz
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:AuthorizationPolicy/office/login,istio:AuthorizationPolicy/office/staff,istio:Gateway/office/admin,istio:RequestAuthentication/office/staff
  name: aether-admin
  namespace: office
spec:
  binding: true
  external:
    backendRef:
      name: authz
      namespace: edge
      port: 80
    identityHeaders:
    - authorization
    protocol: HTTP
    timeoutMilliseconds: 30000
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: aether-admin
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: istio:AuthorizationPolicy/office/login,istio:AuthorizationPolicy/office/staff,istio:Gateway/office/admin,istio:RequestAuthentication/office/staff
  name: aether-admin-2
  namespace: office
spec:
  binding: true
  jwt:
    claimHeaders:
    - claim: /user/mail
      header: x-mail
    providers:
    - backendRef:
        name: dex
        namespace: office
        port: 5556
      issuer: http://dex.office.svc:5556
    requiredClaims:
    - claim: sub
      match: Text
      values:
      - '*'
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: aether-admin

# Gateway/shop/web: different
# warning: Gateway/shop/web: the replicas and resources of edge/istio-ingress are not copied, nor the addresses, node ports and DNS annotations of Service istio-ingress
# warning: Gateway/shop/web: Gateway edge/aether-ingress gets its own address; it ignores the port in Host, replaces X-Forwarded headers from untrusted clients, and retries no error responses
# warning: Gateway/shop/web: spec.servers[1].tls: the strictest versions and cipher suites of all servers apply to the whole Gateway, and TLS 1.2 is the minimum
# warning: Gateway/shop/web: spec.servers[1].tls: the CA must be in ca.crt of Secret shop, no revocation list is read, and backends get no X-Forwarded-Client-Cert; see clients.tls.clientCertificateHeaders
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Gateway/shop/web
  name: aether-ingress
  namespace: edge
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef:
      group: config.aether.io
      kind: GatewayParameters
      name: aether-ingress
  listeners:
  - name: http-80
    port: 80
    protocol: HTTP
  - allowedRoutes:
      namespaces:
        from: Selector
        selector:
          matchExpressions:
          - key: kubernetes.io/metadata.name
            operator: In
            values:
            - edge
            - shop
    hostname: shop.example.com
    name: https-443.shop.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: shop
  - allowedRoutes:
      namespaces:
        from: All
    hostname: db.example.com
    name: tls-443.db.example.com
    port: 443
    protocol: TLS
    tls:
      mode: Passthrough
  - allowedRoutes:
      namespaces:
        from: All
    name: tcp-5432
    port: 5432
    protocol: TCP
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Gateway/shop/web
  name: web
  namespace: edge
spec:
  parentRefs:
  - name: aether-ingress
    namespace: edge
    sectionName: http-80
  rules:
  - filters:
    - requestRedirect:
        scheme: https
        statusCode: 301
      type: RequestRedirect
    name: https-redirect

# VirtualService/shop/db: identical
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  annotations:
    config.aether.io/migrated-from: istio:VirtualService/shop/db
  name: db
  namespace: shop
spec:
  hostnames:
  - db.example.com
  parentRefs:
  - name: aether-ingress
    namespace: edge
    sectionName: tls-443.db.example.com
  rules:
  - backendRefs:
    - name: stock
      port: 5432
---
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: istio:VirtualService/shop/db
  name: db
  namespace: shop
spec:
  parentRefs:
  - name: aether-ingress
    namespace: edge
    sectionName: tcp-5432
  rules:
  - backendRefs:
    - name: stock
      port: 5432

# VirtualService/shop/shop: different
# warning: VirtualService/shop/shop: spec.http[1].corsPolicy: the proxy answers all preflight requests, with 403 for other origins, and drops the backend's CORS headers
# warning: VirtualService/shop/shop: spec.http[1].retries: only connection failures and the listed HTTP statuses are retried, but no gRPC statuses
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: istio:VirtualService/shop/shop
  name: shop
  namespace: shop
spec:
  parentRefs:
  - name: aether-ingress
    namespace: edge
    sectionName: https-443.shop.example.com
  rules:
  - filters:
    - requestRedirect:
        path:
          replaceFullPath: /new
          type: ReplaceFullPath
        statusCode: 301
      type: RequestRedirect
    matches:
    - path:
        type: Exact
        value: /old
    name: http-0
  - backendRefs:
    - name: cart
      port: 80
    filters:
    - cors:
        allowOrigins:
        - https://app.example.com
        maxAge: 3600
      type: CORS
    matches:
    - path:
        type: RegularExpression
        value: /api/.*
    name: api
    timeouts:
      backendRequest: 250ms
      request: 1m30s500ms

# Gateway/office/admin: different
# warning: Gateway/office/admin: the input lacks the Service of office/admin-istio, so the Gateway gets only a cluster IP; set service.type in its GatewayParameters
# warning: Gateway/office/admin: Gateway office/aether-admin gets its own address and the HTTPRoutes; attach routes of other kinds yourself
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  annotations:
    config.aether.io/migrated-from: istio:Gateway/office/admin
  name: aether-admin
  namespace: office
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef:
      group: config.aether.io
      kind: GatewayParameters
      name: aether-admin
  listeners:
  - name: http
    port: 80
    protocol: HTTP

# HTTPRoute/office/admin: identical
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-in-place: "true"
  name: admin
  namespace: office
spec:
  parentRefs:
  - name: admin
  - name: aether-admin
  rules:
  - backendRefs:
    - name: admin
      port: 80

# info: objects: 4 identical, 7 different, 0 unsupported
