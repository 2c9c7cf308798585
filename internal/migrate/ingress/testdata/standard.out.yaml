# info: X-Forwarded-For and X-Request-ID follow the Gateway's settings
# info: paths are compared as sent: with repeated slashes or %2F, a request can reach a broader rule, but not past a rule that restricts access
# info: the redirects to HTTPS and www keep a trailing slash
# info: limits answer 429 instead of 503, and a rate limit counts separately for each HTTPRoute
# info: a missing Service or an unusable AuthPolicy answers 500 instead of 503
# info: a wildcard host matches any number of labels, and not just one
# info: a canary or a backend keeps its requests while it has no endpoints
# info: a gRPC backend needs appProtocol: kubernetes.io/h2c on its Service port
# info: deleting an Ingress can end the regular expression matching and the HTTPS redirect of the other Ingresses of its host

# info: Gateway/edge/web: is not in the input; the routes need its listeners http and https, and it must allow their namespaces in allowedRoutes and allowedListeners

---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site
  namespace: shop
spec:
  listeners:
  - hostname: site.example.com
    name: site.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: site-tls
  parentRef:
    name: web
    namespace: edge
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site
  namespace: shop
spec:
  parentRefs:
  - name: web
    namespace: edge
    sectionName: http
  - name: web
    namespace: edge
    sectionName: https
  rules:
  - backendRefs:
    - name: api
      port: 80
    matches:
    - path:
        type: Exact
        value: /docs/api
    name: path-1-1
  - backendRefs:
    - name: docs
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /docs/
    name: path-1-0
  - backendRefs:
    - name: fallback
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /
    name: default
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site-2
  namespace: shop
spec:
  hostnames:
  - site.example.com
  parentRefs:
  - name: web
    namespace: edge
    sectionName: http
  - kind: ListenerSet
    name: site
  rules:
  - backendRefs:
    - name: api
      port: 80
    matches:
    - path:
        type: Exact
        value: /docs/api
    name: path-0-1
  - backendRefs:
    - name: docs
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /docs/
    name: path-0-0
  - backendRefs:
    - name: fallback
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /
    name: default

# warning: Ingress/shop/tenants: Service edge/pages is not in the input; check that 80 is the right port
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: shop/tenants
  name: shop.tenants
  namespace: edge
spec:
  from:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    namespace: shop
  to:
  - group: ""
    kind: Service
    name: pages
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/tenants
  name: tenants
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
            - shop
            - vip
    hostname: '*.example.org'
    name: wildcard.example.org
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: tenants-tls
  parentRef:
    name: web
    namespace: edge
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/tenants
  name: tenants
  namespace: shop
spec:
  hostnames:
  - '*.example.org'
  parentRefs:
  - name: web
    namespace: edge
    sectionName: http
  - kind: ListenerSet
    name: tenants
    sectionName: wildcard.example.org
  rules:
  - backendRefs:
    - name: app
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /app
    name: path-0-0
  - backendRefs:
    - name: pages
      namespace: edge
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /
    name: default

# warning: Ingress/vip/vip: Service edge/pages is not in the input; check that 80 is the right port
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: vip/vip
  name: vip.vip
  namespace: edge
spec:
  from:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    namespace: vip
  to:
  - group: ""
    kind: Service
    name: pages
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: vip/vip
  name: vip
  namespace: vip
spec:
  hostnames:
  - vip.example.org
  parentRefs:
  - name: web
    namespace: edge
    sectionName: http
  - kind: ListenerSet
    name: tenants
    namespace: shop
  rules:
  - backendRefs:
    - name: vip
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /vip
    name: path-0-0
  - backendRefs:
    - name: pages
      namespace: edge
      port: 80
    matches:
    - path:
        type: PathPrefix
        value: /
    name: default
