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
# warning: Gateway/aether-system/aether-ingress: the routes need these settings; merge them into its GatewayParameters when you apply the routes:
#   ---
#   apiVersion: config.aether.io/v1
#   kind: GatewayParameters
#   metadata:
#     name: aether-ingress
#     namespace: aether-system
#   spec:
#     clients:
#       tls:
#         clientCertificateHeaders:
#         - from: Result
#           name: ssl-client-verify
#         - from: Subject
#           name: ssl-client-subject-dn
#         - from: Issuer
#           name: ssl-client-issuer-dn
#         clientCertificates:
#         - caCertificateRefs:
#           - kind: Secret
#             name: ca
#             namespace: shop
#           hostname: clients.example.com
#           mode: Required

# warning: Ingress/shop/clients: metadata.annotations[nginx.ingress.kubernetes.io/auth-tls-secret]: on host clients.example.com, an unacceptable client certificate fails the handshake, and the length of its chain is not limited
# error: Ingress/shop/clients: metadata.annotations[nginx.ingress.kubernetes.io/auth-tls-secret]: only GatewayParameters can ask for client certificates, so host clients.example.com answers 503; merge the printed settings, and run the command with --parameters-merged
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: shop/clients
  name: shop.clients
  namespace: shop
spec:
  from:
  - group: gateway.networking.k8s.io
    kind: Gateway
    namespace: aether-system
  to:
  - group: ""
    kind: Secret
    name: ca
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/clients
  name: clients
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: clients
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/clients
  name: clients
  namespace: shop
spec:
  listeners:
  - hostname: clients.example.com
    name: clients.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: clients-tls
  parentRef:
    name: aether-ingress
    namespace: aether-system
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/clients
  name: clients-http
  namespace: shop
spec:
  hostnames:
  - clients.example.com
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
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/clients
  name: clients
  namespace: shop
spec:
  hostnames:
  - clients.example.com
  parentRefs:
  - kind: ListenerSet
    name: clients
  rules:
  - matches:
    - headers:
      - name: ssl-client-verify
        type: RegularExpression
        value: SUCCESS
      path:
        type: PathPrefix
        value: /
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# error: Ingress/shop/cookie: all rules answer 503, because the result would be invalid: TrafficPolicy/shop/cookie: spec.sessionCookie.name: "a!b" must be a name of letters, digits, hyphens, underscores and dots
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/cookie
  name: cookie
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: cookie
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/cookie
  name: cookie
  namespace: shop
spec:
  hostnames:
  - cookie.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# error: Ingress/shop/dav: spec.rules[0].http.paths[0]: an HTTPRoute cannot match the method PROPFIND, so all requests that could meet the condition get 503
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/dav
  name: dav
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: dav
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/dav
  name: dav
  namespace: shop
spec:
  hostnames:
  - dav.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# error: Ingress/shop/firewall: metadata.annotations[nginx.ingress.kubernetes.io/modsecurity-snippet]: line 1: "SecRule": the firewall has no custom rules; it accepts only the Core Rule Set, SecRuleEngine, SecRuleRemoveById and a paranoia level, so all paths answer 503
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/firewall
  name: firewall
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: firewall
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/firewall
  name: firewall
  namespace: shop
spec:
  hostnames:
  - firewall.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# error: Ingress/shop/named: spec.rules[0].http.paths[0]: a route needs the number of the port, but the input has no Service shop/named with the port web, so the rule answers 503
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/named
  name: named
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: named
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/named
  name: named
  namespace: shop
spec:
  hostnames:
  - named.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0

# error: Ingress/shop/query: spec.rules[0].http.paths[0]: an HTTPRoute cannot compare the query with .*?debug=1.*, so all requests that could meet the condition get 503
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/query
  name: query
  namespace: shop
spec:
  directResponse:
    statusCode: 503
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: query
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/query
  name: query
  namespace: shop
spec:
  hostnames:
  - query.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0
