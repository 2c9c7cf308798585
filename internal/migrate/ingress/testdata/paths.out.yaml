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
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/blog
  name: blog
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  sessionCookie:
    name: INGRESSCOOKIE
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: blog-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: blog
    sectionName: path-0-0
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/blog
  name: blog-2
  namespace: shop
spec:
  directResponse:
    statusCode: 404
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: blog-http
    sectionName: default
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: blog
    sectionName: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/blog
  name: blog-http
  namespace: shop
spec:
  hostnames:
  - blog.example.com
  - news.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: blog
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
        set:
        - name: host
          value: blog.internal:8080
      type: RequestHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /posts
    name: path-0-0
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/blog
  name: blog-www
  namespace: shop
spec:
  hostnames:
  - www.blog.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - filters:
    - requestRedirect:
        hostname: blog.example.com
        statusCode: 308
      type: RequestRedirect
    matches:
    - path:
        type: PathPrefix
        value: /
    name: www
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/blog
  name: blog
  namespace: shop
spec:
  hostnames:
  - blog.example.com
  - news.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: blog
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
        set:
        - name: host
          value: blog.internal:8080
      type: RequestHeaderModifier
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /posts
    name: path-0-0
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: default

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web
  namespace: shop
spec:
  merge: true
  redirects:
  - dropQuery: true
    path: /home
    pattern: (?i:(?:/|%2F)+)
    statusCode: 302
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web-http
    sectionName: path-0-0
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
    sectionName: path-0-2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
    sectionName: path-0-1.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
    sectionName: path-0-3
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web-3
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  redirects:
  - dropQuery: true
    path: /home
    pattern: (?i:(?:/|%2F)+)
    statusCode: 302
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
    sectionName: path-0-0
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
  - hostname: shop.example.com
    name: shop.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: shop-tls
  - hostname: store.example.com
    name: store.example.com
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
  - store.example.com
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
        type: Exact
        value: /health
    name: path-0-2
  - filters:
    - requestRedirect:
        path:
          replaceFullPath: /docs/
          type: ReplaceFullPath
        statusCode: 301
      type: RequestRedirect
    matches:
    - path:
        type: Exact
        value: /docs
    name: path-0-1
  - filters:
    - requestRedirect:
        scheme: https
        statusCode: 308
      type: RequestRedirect
    matches:
    - path:
        type: PathPrefix
        value: /docs/
    - path:
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)a%20b(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-1.2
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
  - store.example.com
  parentRefs:
  - kind: ListenerSet
    name: web
  rules:
  - backendRefs:
    - name: health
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
        type: Exact
        value: /health
    name: path-0-2
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    - requestRedirect:
        path:
          replaceFullPath: /docs/
          type: ReplaceFullPath
        statusCode: 301
      type: RequestRedirect
    matches:
    - path:
        type: Exact
        value: /docs
    name: path-0-1
  - backendRefs:
    - name: docs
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
        value: /docs/
    name: path-0-1.2
  - backendRefs:
    - name: space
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
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)a%20b(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-3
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
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
