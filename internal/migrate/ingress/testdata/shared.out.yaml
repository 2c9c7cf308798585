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

---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: ops/admin
  name: admin
  namespace: ops
spec:
  clientIP:
    allow:
    - 10.0.0.0/8
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: ops/admin
  name: admin
  namespace: ops
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: ops/admin
  name: admin-http
  namespace: ops
spec:
  hostnames:
  - shop.example.com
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
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)admin(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: ops/admin
  name: admin
  namespace: ops
spec:
  hostnames:
  - shop.example.com
  parentRefs:
  - kind: ListenerSet
    name: web
    namespace: shop
  rules:
  - backendRefs:
    - name: admin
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
        value: /admin
    name: path-0-0

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/help
  name: help
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: help
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/help
  name: help-http
  namespace: shop
spec:
  hostnames:
  - shop.example.com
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
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)admin(?i:(?:/|%2F)+)help(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/help
  name: help
  namespace: shop
spec:
  hostnames:
  - shop.example.com
  parentRefs:
  - kind: ListenerSet
    name: web
  rules:
  - backendRefs:
    - name: help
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
        value: /admin/help
    name: path-0-0

# warning: Ingress/shop/web: Service shop/next is not in the input; check that 80 is the right port
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web
  namespace: shop
spec:
  listeners:
  - allowedRoutes:
      namespaces:
        from: Selector
        selector:
          matchExpressions:
          - key: kubernetes.io/metadata.name
            operator: In
            values:
            - ops
            - shop
    hostname: shop.example.com
    name: shop.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: shop-tls
  parentRef:
    name: aether-ingress
    namespace: aether-system
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web-http
  namespace: shop
spec:
  hostnames:
  - shop.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: next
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
    - headers:
      - name: x-canary
        value: always
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - backendRefs:
    - name: web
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
    - headers:
      - name: x-canary
        value: never
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
  - backendRefs:
    - name: web
      port: 80
      weight: 90
    - name: next
      port: 80
      weight: 10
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
    name: path-0-0.3
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web
  namespace: shop
spec:
  hostnames:
  - shop.example.com
  parentRefs:
  - kind: ListenerSet
    name: web
  rules:
  - backendRefs:
    - name: next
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
    - headers:
      - name: x-canary
        value: always
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - backendRefs:
    - name: web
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
    - headers:
      - name: x-canary
        value: never
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
  - backendRefs:
    - name: web
      port: 80
      weight: 90
    - name: next
      port: 80
      weight: 10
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
    name: path-0-0.3

# info: Ingress/shop/web-canary: has no rules of its own; a canary is part of the routes of its main Ingress, so delete both together
