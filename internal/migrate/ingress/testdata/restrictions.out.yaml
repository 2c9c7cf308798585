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
#     backends:
#       allowUnverifiedTLS: true

# warning: Ingress/shop/login: metadata.annotations[nginx.ingress.kubernetes.io/auth-url]: the check does not get the password, and a wrong password gives 401 even with auth-signin
# warning: Ingress/shop/login: metadata.annotations[nginx.ingress.kubernetes.io/auth-url]: a client that the authorization service denies gets that service's response, and not just its status
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: shop.login
  namespace: auth
spec:
  from:
  - group: config.aether.io
    kind: AuthPolicy
    namespace: shop
  to:
  - group: ""
    kind: Service
    name: sso
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: login
  namespace: shop
spec:
  clientIP:
    allow:
    - 10.0.0.0/8
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: login-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: login
    sectionName: path-0-1
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: login-2
  namespace: shop
spec:
  basic:
    removeAuthorization: true
    secretRef:
      name: users
  clientIP:
    allow:
    - 10.0.0.0/8
  external:
    allRequestHeaders: true
    allowAny2xx: true
    backendRef:
      name: sso
      namespace: auth
      port: 80
    method: GET
    protocol: HTTP
    setHeaders:
    - name: x-scheme
      value: $scheme
    - name: x-sent-from
      value: nginx-ingress-controller
    timeoutMilliseconds: 60000
    url: http://sso.auth.svc.cluster.local/check
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: login
    sectionName: path-0-0
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: login
  namespace: shop
spec:
  backendTLS:
    insecureSkipVerify: true
  maxRequestBodyKiB: 1024
  merge: true
  rateLimits:
  - burst: 26
    per: ClientAddress
    requests: 5
    unit: Second
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: login-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: login
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: login
  namespace: shop
spec:
  listeners:
  - hostname: login.example.com
    name: login.example.com
    port: 443
    protocol: HTTPS
    tls:
      certificateRefs:
      - name: login-tls
  parentRef:
    name: aether-ingress
    namespace: aether-system
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/login
  name: login-http
  namespace: shop
spec:
  hostnames:
  - login.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - backendRefs:
    - name: solver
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
        value: /.well-known/acme-challenge
    name: path-0-1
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
    config.aether.io/migrated-from: shop/login
  name: login
  namespace: shop
spec:
  hostnames:
  - login.example.com
  parentRefs:
  - kind: ListenerSet
    name: login
  rules:
  - backendRefs:
    - name: solver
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
        value: /.well-known/acme-challenge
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

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods
  namespace: shop
spec:
  directResponse:
    statusCode: 204
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods
    sectionName: path-0-0
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods-2
  namespace: shop
spec:
  directResponse:
    statusCode: 403
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods-http
    sectionName: path-0-0.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods
    sectionName: path-0-0.2
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods-3
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods-http
    sectionName: path-0-0.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods
    sectionName: path-0-0.3
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods-4
  namespace: shop
spec:
  directResponse:
    statusCode: 405
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods-http
    sectionName: path-0-0.4
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: methods
    sectionName: path-0-0.4
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods-http
  namespace: shop
spec:
  hostnames:
  - methods.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - filters:
    - responseHeaderModifier:
        set:
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - method: OPTIONS
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - filters:
    - responseHeaderModifier:
        set:
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      path:
        type: PathPrefix
        value: /
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      method: GET
      path:
        type: PathPrefix
        value: /
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      method: HEAD
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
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
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - method: GET
      path:
        type: PathPrefix
        value: /
    - method: HEAD
      path:
        type: PathPrefix
        value: /
    name: path-0-0.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.4
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/methods
  name: methods
  namespace: shop
spec:
  hostnames:
  - methods.example.com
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
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - method: OPTIONS
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      path:
        type: PathPrefix
        value: /
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      method: GET
      path:
        type: PathPrefix
        value: /
    - headers:
      - name: user-agent
        type: RegularExpression
        value: (?i).*?bot.*
      method: HEAD
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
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
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - method: GET
      path:
        type: PathPrefix
        value: /
    - method: HEAD
      path:
        type: PathPrefix
        value: /
    name: path-0-0.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
        - name: access-control-allow-origin
          value: '*'
        - name: access-control-allow-credentials
          value: "true"
        - name: access-control-allow-methods
          value: GET, PUT, POST, DELETE, PATCH, OPTIONS
        - name: access-control-allow-headers
          value: DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization
        - name: access-control-max-age
          value: "1728000"
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.4

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site
  namespace: shop
spec:
  directResponse:
    body: pong
    contentType: text/html
    statusCode: 200
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: server
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: server
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-2.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-1.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-0.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-1
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-2.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-1.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-0.2
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site-3
  namespace: shop
spec:
  directResponse:
    statusCode: 403
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: server.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: server.2
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site-4
  namespace: shop
spec:
  directResponse:
    statusCode: 404
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-2.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-1.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-2.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-1.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: site
    sectionName: path-0-0
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site-http
  namespace: shop
spec:
  hostnames:
  - site.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - matches:
    - path:
        type: Exact
        value: /ping
    name: server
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: Exact
        value: /app
    name: path-0-1
  - backendRefs:
    - name: static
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: Exact
        value: /app/static
    name: path-0-2
  - matches:
    - path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+METRICS.*)
    name: server.2
  - filters:
    - responseHeaderModifier:
        set:
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+)static(?i:(?:/|%2F)+).*\.php$.*)
    name: path-0-2.2
  - backendRefs:
    - name: static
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+)static(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-2.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+).*\.php$.*)
    name: path-0-1.2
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)app(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-1.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:.*?\.php$.*)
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.2
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/site
  name: site
  namespace: shop
spec:
  hostnames:
  - site.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - matches:
    - path:
        type: Exact
        value: /ping
    name: server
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: Exact
        value: /app
    name: path-0-1
  - backendRefs:
    - name: static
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: Exact
        value: /app/static
    name: path-0-2
  - matches:
    - path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+METRICS.*)
    name: server.2
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+)static(?i:(?:/|%2F)+).*\.php$.*)
    name: path-0-2.2
  - backendRefs:
    - name: static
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+)static(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-2.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:(?i:(?:/|%2F)+)app(?i:(?:/|%2F)+).*\.php$.*)
    name: path-0-1.2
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-s:(?i:(?:/|%2F)+)app(?i:(?:(?:/|%2F)+.*)?))
    name: path-0-1.3
  - filters:
    - responseHeaderModifier:
        set:
        - name: strict-transport-security
          value: max-age=31536000; includeSubDomains
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: RegularExpression
        value: (?-ms:.*?\.php$.*)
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
        - name: x-frame-options
          value: DENY
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.2

---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/token
  name: token
  namespace: shop
spec:
  directResponse:
    statusCode: 403
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token
    sectionName: path-0-0
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/token
  name: token-2
  namespace: shop
spec:
  maxRequestBodyKiB: 1024
  merge: true
  requestBuffering: Full
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token-http
    sectionName: path-0-0.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token
    sectionName: path-0-0.2
  timeouts:
    idle: 60s
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/token
  name: token-3
  namespace: shop
spec:
  directResponse:
    statusCode: 401
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token-http
    sectionName: path-0-0.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: token
    sectionName: path-0-0.3
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/token
  name: token-http
  namespace: shop
spec:
  hostnames:
  - token.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - matches:
    - headers:
      - name: x-token
        type: RegularExpression
        value: .+
      path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+PRIVATE.*)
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
      - name: x-token
        type: RegularExpression
        value: .+
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
  - matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.3
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/token
  name: token
  namespace: shop
spec:
  hostnames:
  - token.example.com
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
    - headers:
      - name: x-token
        type: RegularExpression
        value: .+
      path:
        type: RegularExpression
        value: (?i-s:(?:/|%2F)+PRIVATE.*)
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
      - name: x-token
        type: RegularExpression
        value: .+
      path:
        type: PathPrefix
        value: /
    name: path-0-0.2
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
    name: path-0-0.3
