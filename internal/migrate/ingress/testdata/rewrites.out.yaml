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
    config.aether.io/migrated-from: shop/api
  name: api
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  rewrites:
  - path: /$2
    pattern: (?i)/v1/beta(/|$)(.*).*
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api
    sectionName: path-0-1
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/api
  name: api-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  rewrites:
  - path: /$2
    pattern: (?i)/v1(/|$)(.*).*
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api
    sectionName: path-0-0
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/api
  name: api-3
  namespace: shop
spec:
  directResponse:
    statusCode: 404
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api-http
    sectionName: default
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: api
    sectionName: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/api
  name: api-http
  namespace: shop
spec:
  hostnames:
  - api.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: beta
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
        type: RegularExpression
        value: (?i)/v1/beta(/|$)(.*).*
    name: path-0-1
  - backendRefs:
    - name: v1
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
        type: RegularExpression
        value: (?i)/v1(/|$)(.*).*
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
    config.aether.io/migrated-from: shop/api
  name: api
  namespace: shop
spec:
  hostnames:
  - api.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: beta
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
        value: (?i)/v1/beta(/|$)(.*).*
    name: path-0-1
  - backendRefs:
    - name: v1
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
        value: (?i)/v1(/|$)(.*).*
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
    config.aether.io/migrated-from: shop/except
  name: except
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except
    sectionName: path-0-0
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/except
  name: except-2
  namespace: shop
spec:
  directResponse:
    statusCode: 404
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except-http
    sectionName: default
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: except
    sectionName: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/except
  name: except-http
  namespace: shop
spec:
  hostnames:
  - spa.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: v2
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
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+API(?:/|%2F)+V2.*)
    name: path-0-1
  - matches:
    - path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+API.*)
    name: default
  - backendRefs:
    - name: spa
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
        type: RegularExpression
        value: (?i)/.*.*
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/except
  name: except
  namespace: shop
spec:
  hostnames:
  - spa.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: v2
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
        value: (?i-s:(?:/|%2F)+API(?:/|%2F)+V2.*)
    name: path-0-1
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+API.*)
    name: default
  - backendRefs:
    - name: spa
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
        value: (?i)/.*.*
    name: path-0-0

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/moved
  name: moved
  namespace: shop
spec:
  merge: true
  redirects:
  - hostname: new.example.com
    path: /archive$0
    pattern: .*
    scheme: https
    statusCode: 301
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: moved-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: moved
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/moved
  name: moved-http
  namespace: shop
spec:
  hostnames:
  - old.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/moved
  name: moved
  namespace: shop
spec:
  hostnames:
  - old.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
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
    name: path-0-0

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/snippet
  name: snippet
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: snippet-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: snippet
    sectionName: path-0-1
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/snippet
  name: snippet-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  redirects:
  - path: /new/$1
    pattern: (?-ms:(?i:(?:/|%2F)+)old(?i:(?:/|%2F)+)(.*)$.*)
    statusCode: 301
  requestBuffering: Full
  rewrites:
  - path: /modern/$1
    pattern: (?-ms:(?i:(?:/|%2F)+)legacy(?i:(?:/|%2F)+)(.*)$.*)
  - path: /one
    pattern: (?-ms:(?i:(?:/|%2F)+)fixed$.*)
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: snippet-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: snippet
    sectionName: path-0-0
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/snippet
  name: snippet-http
  namespace: shop
spec:
  hostnames:
  - snippet.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: app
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
        value: /app
    name: path-0-1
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
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/snippet
  name: snippet
  namespace: shop
spec:
  hostnames:
  - snippet.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: app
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
        value: /app
    name: path-0-1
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

# warning: Ingress/shop/strip: spec.rules[0].http.paths[1]: the new path $1 gets a leading slash if its group has none
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/strip
  name: strip
  namespace: shop
spec:
  clientIP:
    allow:
    - 10.0.0.0/8
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/strip
  name: strip
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  rewrites:
  - path: /$1
    pattern: (?i-s:(?:/|%2F)+APP(?:/|%2F)+((?:).*).*)
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip
    sectionName: path-0-0
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/strip
  name: strip-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  rewrites:
  - path: /$1
    pattern: (?i-s:(?:/|%2F)+ANY(?:/|%2F)+(.*).*)
  - path: /$1
    pattern: (?i-s:(?:/|%2F)+ANY(.*).*)
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip
    sectionName: path-0-1
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/strip
  name: strip-3
  namespace: shop
spec:
  directResponse:
    statusCode: 404
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip-http
    sectionName: default
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: strip
    sectionName: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/strip
  name: strip-http
  namespace: shop
spec:
  hostnames:
  - strip.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: app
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
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+APP((?:/|%2F)+.*).*)
    name: path-0-0
  - backendRefs:
    - name: any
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
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+ANY(.*).*)
    name: path-0-1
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
    config.aether.io/migrated-from: shop/strip
  name: strip
  namespace: shop
spec:
  hostnames:
  - strip.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - backendRefs:
    - name: app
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
        value: (?i-s:(?:/|%2F)+APP((?:/|%2F)+.*).*)
    name: path-0-0
  - backendRefs:
    - name: any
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
        value: (?i-s:(?:/|%2F)+ANY(.*).*)
    name: path-0-1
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
