# warning: backends no longer get X-Scheme, X-Forwarded-Scheme, X-Original-Forwarded-For, X-Original-Forwarded-Host and X-Original-Request-ID; the routes remove these and Proxy, so that no client can supply them; read the scheme from X-Forwarded-Proto
# info: a failed connection to a backend answers 503 instead of 502 or 504, also for error pages
# warning: a load balancer's check of /healthz reaches a route without hostnames, and needs one once the IngressClass is deleted
# warning: backends no longer get X-Real-IP; the routes remove it, so that no client can supply it; read the client address from X-Forwarded-For
# info: X-Forwarded-For and X-Request-ID follow the Gateway's settings
# info: paths are compared as sent: with repeated slashes or %2F, a request can reach a broader rule, but not past a rule that restricts access
# info: the redirects to HTTPS and www keep a trailing slash
# info: limits answer 429 instead of 503, and a rate limit counts separately for each HTTPRoute
# info: a missing Service or an unusable AuthPolicy answers 500 instead of 503
# info: a wildcard host matches any number of labels, and not just one
# info: a canary or a backend keeps its requests while it has no endpoints
# info: a gRPC backend needs appProtocol: kubernetes.io/h2c on its Service port
# info: deleting an Ingress can end the regular expression matching and the HTTPS redirect of the other Ingresses of its host

# warning: found no controller of ingress-nginx, so its flags, ConfigMap and Service are unknown, and the defaults are assumed; add it to the input, or name its ConfigMap with --configmap

# info: Gateway/aether-system/aether-ingress: is not in the input; the routes need its listeners http and https, and it must allow their namespaces in allowedRoutes and allowedListeners

# warning: Ingress/shop/headers: metadata.annotations: a filter can set only fixed values, so backends do not get the request header x-client as before
# warning: Ingress/shop/headers: metadata.annotations: the response header cache-control is set whatever the status
# warning: Ingress/shop/headers: metadata.annotations: the CORS filter answers preflight requests with 200, or with 403 for other origins, and forwards other OPTIONS requests
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/headers
  name: headers
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: headers-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: headers
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/headers
  name: headers-http
  namespace: shop
spec:
  hostnames:
  - headers.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: web
      port: 80
    filters:
    - requestHeaderModifier:
        remove:
        - x-client
        - x-real-ip
        - proxy
        - x-scheme
        - x-forwarded-scheme
        - x-original-forwarded-for
        - x-original-forwarded-host
        - x-original-request-id
      type: RequestHeaderModifier
    - responseHeaderModifier:
        add:
        - name: cache-control
          value: no-store
      type: ResponseHeaderModifier
    - cors:
        allowCredentials: true
        allowHeaders:
        - DNT
        - Keep-Alive
        - User-Agent
        - X-Requested-With
        - If-Modified-Since
        - Cache-Control
        - Content-Type
        - Range
        - Authorization
        allowMethods:
        - GET
        - PUT
        - POST
        - DELETE
        - PATCH
        - OPTIONS
        allowOrigins:
        - https://app.example.com
        maxAge: 1728000
      type: CORS
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/headers
  name: headers
  namespace: shop
spec:
  hostnames:
  - headers.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: web
      port: 80
    filters:
    - requestHeaderModifier:
        remove:
        - x-client
        - x-real-ip
        - proxy
        - x-scheme
        - x-forwarded-scheme
        - x-original-forwarded-for
        - x-original-forwarded-host
        - x-original-request-id
      type: RequestHeaderModifier
    - responseHeaderModifier:
        add:
        - name: cache-control
          value: no-store
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    - cors:
        allowCredentials: true
        allowHeaders:
        - DNT
        - Keep-Alive
        - User-Agent
        - X-Requested-With
        - If-Modified-Since
        - Cache-Control
        - Content-Type
        - Range
        - Authorization
        allowMethods:
        - GET
        - PUT
        - POST
        - DELETE
        - PATCH
        - OPTIONS
        allowOrigins:
        - https://app.example.com
        maxAge: 1728000
      type: CORS
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# warning: Ingress/shop/rpc: Service shop/pages is not in the input; check that 80 is the right port
# warning: Ingress/shop/rpc: metadata.annotations[nginx.ingress.kubernetes.io/custom-http-errors]: a page of a TrafficPolicy keeps the original status and headers, and its Service gets X-Route-Name in place of X-Ingress-Name, X-Service-Name and X-Service-Port
# warning: Ingress/shop/rpc: metadata.annotations[nginx.ingress.kubernetes.io/upstream-hash-by]: a TrafficPolicy cannot select an endpoint by the path or the host, so the default balancing applies
# warning: Ingress/shop/rpc: metadata.annotations: the limit of 1500 bytes for request bodies is rounded up to 2 KiB
# warning: Ingress/shop/rpc: spec.rules[0].http.paths[0].backend.service: the backend needs HTTP/2; set appProtocol: kubernetes.io/h2c on port 80 of Service shop/rpc, or every call fails
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/rpc
  name: rpc
  namespace: shop
spec:
  errorPages:
  - backendRef:
      name: pages
      port: 80
    codes:
    - 502
    - 503
  maxRequestBodyKiB: 2
  merge: true
  requestBuffering: Disabled
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: rpc-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: rpc
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/rpc
  name: rpc-http
  namespace: shop
spec:
  hostnames:
  - rpc.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: rpc
      port: 80
    filters:
    - requestHeaderModifier:
        remove:
        - x-real-ip
        - proxy
        - x-scheme
        - x-forwarded-scheme
        - x-original-forwarded-for
        - x-original-forwarded-host
        - x-original-request-id
      type: RequestHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/rpc
  name: rpc
  namespace: shop
spec:
  hostnames:
  - rpc.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: rpc
      port: 80
    filters:
    - requestHeaderModifier:
        remove:
        - x-real-ip
        - proxy
        - x-scheme
        - x-forwarded-scheme
        - x-original-forwarded-for
        - x-original-forwarded-host
        - x-original-request-id
      type: RequestHeaderModifier
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# warning: Ingress/shop/vault: metadata.annotations: enable-access-log is not converted, so the Gateway's MeshConfig decides whether the requests are logged
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/vault
  name: vault
  namespace: shop
spec:
  listeners:
  - hostname: vault.example.com
    name: vault.example.com
    port: 443
    protocol: TLS
    tls:
      mode: Passthrough
  parentRef:
    name: aether-ingress
    namespace: aether-system
---
apiVersion: gateway.networking.k8s.io/v1
kind: TLSRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/vault
  name: vault
  namespace: shop
spec:
  hostnames:
  - vault.example.com
  parentRefs:
  - kind: ListenerSet
    name: vault
  rules:
  - backendRefs:
    - name: vault
      port: 80
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/vault
  name: vault
  namespace: shop
spec:
  hostnames:
  - vault.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - filters:
    - requestRedirect:
        scheme: https
        statusCode: 308
      type: RequestRedirect
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
