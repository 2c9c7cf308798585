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
    config.aether.io/migrated-from: shop/admin
  name: admin
  namespace: shop
spec:
  clientIP:
    allow:
    - 10.0.0.0/8
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/admin
  name: admin
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: admin-http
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
    config.aether.io/migrated-from: shop/admin
  name: admin-http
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
    matches:
    - path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+ADMIN.*)
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/admin
  name: admin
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
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+ADMIN.*)
    name: path-0-0

---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/keys
  name: keys
  namespace: shop
spec:
  clientIP:
    allow:
    - 10.1.0.0/16
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: keys-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: keys
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/keys
  name: keys
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: keys-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: keys
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/keys
  name: keys-http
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
    - name: keys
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
        value: (?i-s:(?:/|%2F)+ADMIN(?:/|%2F)+KEYS.*)
    name: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/keys
  name: keys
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
    - name: keys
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
        value: (?i-s:(?:/|%2F)+ADMIN(?:/|%2F)+KEYS.*)
    name: path-0-0

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/public
  name: public
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: public-http
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: public
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/public
  name: public-http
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
    - name: public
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
        value: (?i-s:(?:/|%2F)+ADMIN(?:/|%2F)+PUBLIC.*)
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
    - path:
        type: PathPrefix
        value: /
    name: path-0-1
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/public
  name: public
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
    - name: public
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
        value: (?i-s:(?:/|%2F)+ADMIN(?:/|%2F)+PUBLIC.*)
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
    - path:
        type: PathPrefix
        value: /
    name: path-0-1
