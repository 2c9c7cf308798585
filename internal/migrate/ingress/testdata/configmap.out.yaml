# warning: backends no longer get X-Scheme, X-Forwarded-Scheme, X-Original-Forwarded-For, X-Original-Forwarded-Host and X-Original-Request-ID; the routes remove these and Proxy, so that no client can supply them; read the scheme from X-Forwarded-Proto
# info: a failed connection to a backend answers 503 instead of 502 or 504, also for error pages
# warning: a load balancer's check of /healthz reaches a route without hostnames, and needs one once the IngressClass is deleted
# warning: backends no longer get X-Real-IP; the routes remove it, so that no client can supply it; read the client address from X-Forwarded-For
# warning: behind the trusted proxies of Gateway aether-system/aether-ingress, X-Forwarded-Host no longer replaces the backend's Host, or the host in the redirect to HTTPS
# warning: behind the trusted proxies of Gateway aether-system/aether-ingress, X-Forwarded-For is the whole list instead of the client address; a client can supply its first entries, so backends must count from its end
# info: X-Forwarded-For and X-Request-ID follow the Gateway's settings
# info: paths are compared as sent: with repeated slashes or %2F, a request can reach a broader rule, but not past a rule that restricts access
# info: the redirects to HTTPS and www keep a trailing slash
# info: limits answer 429 instead of 503, and a rate limit counts separately for each HTTPRoute
# info: a missing Service or an unusable AuthPolicy answers 500 instead of 503
# info: a wildcard host matches any number of labels, and not just one
# info: a canary or a backend keeps its requests while it has no endpoints
# info: a gRPC backend needs appProtocol: kubernetes.io/h2c on its Service port
# info: deleting an Ingress can end the regular expression matching and the HTTPS redirect of the other Ingresses of its host

# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: the controller's Deployment or DaemonSet is not in the input, so its flags are unknown, such as the default certificate and the watched namespaces
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[add-headers]: the proxy's own answers outside the paths of an Ingress, such as the 404 for an unknown host, can lack the headers
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[compute-full-forwarded-for]: the peer's address follows a comma without a space in X-Forwarded-For
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[enable-brotli]: the key becomes a TrafficPolicy for the Gateway, which also compresses statuses other than 200, 403 and 404
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[enable-ocsp]: the key is not converted: OCSP responses are not stapled
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[log-format-escape-json]: the key is not converted: a MeshConfig configures logs and traces
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[proxy-body-size]: by default, chunked request bodies and those above 1024 KiB are streamed; if the backend needs a Content-Length, as Django does, set a limit within backends.requestBufferKiB of the GatewayParameters; otherwise set proxy-request-buffering to off
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: data[use-gzip]: the key becomes a TrafficPolicy for the Gateway, which also compresses statuses other than 200, 403 and 404
# info: ConfigMap/ingress-nginx/ingress-nginx-controller: data[worker-processes]: the key is not converted, because it concerns how nginx schedules its work
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: the controller's Service is not in the input, so it is unknown whether its address is internal or has source ranges

# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: the policies apply to all routes of Gateway aether-system/aether-ingress, and not only to Ingresses
# warning: ConfigMap/ingress-nginx/ingress-nginx-controller: name GatewayParameters aether-nginx in spec.infrastructure.parametersRef of Gateway aether-system/aether-ingress, or merge them into its own
# info: ConfigMap/ingress-nginx/ingress-nginx-controller: keep IngressClass nginx when you uninstall ingress-nginx; other webhooks can require it, and it may be the default class
# info: ConfigMap/ingress-nginx/ingress-nginx-controller: the IngressParameters leave the status of Ingresses to ingress-nginx; set publishStatus to true when you switch
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata:
  annotations:
    config.aether.io/migrated-from: aether-system/aether-nginx
  name: aether-system.aether-nginx
  namespace: auth
spec:
  from:
  - group: config.aether.io
    kind: AuthPolicy
    namespace: aether-system
  to:
  - group: ""
    kind: Service
    name: sso
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: aether-nginx-blocked
  namespace: aether-system
spec:
  binding: true
  clientIP:
    deny:
    - 192.0.2.0/24
    - 198.51.100.7/32
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: aether-ingress
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  name: aether-nginx
  namespace: aether-system
spec:
  external:
    allRequestHeaders: true
    allowAny2xx: true
    backendRef:
      name: sso
      namespace: auth
      port: 4180
    method: GET
    protocol: HTTP
    setHeaders:
    - name: x-scheme
      value: $scheme
    - name: x-sent-from
      value: nginx-ingress-controller
    timeoutMilliseconds: 60000
    url: http://sso.auth.svc.cluster.local:4180/check
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: aether-ingress
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: aether-nginx
  namespace: aether-system
spec:
  compression:
    algorithms:
    - Brotli
    - Gzip
    contentTypes:
    - application/atom+xml
    - application/javascript
    - application/json
    - application/rss+xml
    - application/vnd.ms-fontobject
    - application/x-font-ttf
    - application/x-javascript
    - application/x-web-app-manifest+json
    - application/xhtml+xml
    - application/xml
    - application/xml+rss
    - font/opentype
    - image/svg+xml
    - image/x-icon
    - text/css
    - text/html
    - text/javascript
    - text/plain
    - text/x-component
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: Gateway
    name: aether-ingress
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: aether-nginx
  namespace: aether-system
spec:
  clients:
    allowAnyUpgrade: true
    headersWithUnderscores: Allow
    idleTimeoutSeconds: 120
    maxHeadersKiB: 128
    tls:
      minVersion: "1.3"
    trustedProxies:
      cidrs:
      - 10.0.0.0/8
      replaceHost: true
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata:
  name: aether-nginx
  namespace: aether-system
spec:
  additionalClasses:
  - nginx
  commonSnippet: |
    if ($http_user_agent ~ "(?i:bot)|(?i:^curl/7\\.1$)") { return 403; }
    proxy_set_header X-Forwarded-For $full_x_forwarded_for;
    http {
      proxy_hide_header "X-Powered-By";
      more_set_headers "X-Served-By: edge";
    }
  defaultAnnotations:
    proxy-body-size: "0"
  dialect: IngressNginx
  gatewayRef:
    name: aether-ingress
  publishStatus: false
  strictTransportSecurity: max-age=600; includeSubDomains
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: aether-nginx
spec:
  controller: config.aether.io/ingress-controller
  parameters:
    apiGroup: config.aether.io
    kind: IngressParameters
    name: aether-nginx
    namespace: aether-system
    scope: Namespace

# info: Gateway/aether-system/aether-ingress: is not in the input; the routes need its listeners http and https, and it must allow their namespaces in allowedRoutes and allowedListeners

# warning: Ingress/shop/status: metadata.annotations[nginx.ingress.kubernetes.io/proxy-body-size]: chunked request bodies and those above 1024 KiB are streamed; if the backend needs a Content-Length, as Django does, set a limit within backends.requestBufferKiB of the GatewayParameters; otherwise set proxy-request-buffering to off
---
apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/status
  name: status
  namespace: shop
spec:
  public: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status-http
    sectionName: path-0-0.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status
    sectionName: path-0-0.2
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/status
  name: status
  namespace: shop
spec:
  directResponse:
    statusCode: 403
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status
    sectionName: path-0-0
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/status
  name: status-2
  namespace: shop
spec:
  merge: true
  requestBuffering: KnownLength
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status-http
    sectionName: path-0-0.2
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: status
    sectionName: path-0-0.2
  timeouts:
    idle: 60s
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  annotations:
    config.aether.io/migrated-from: shop/status
  name: status-http
  namespace: shop
spec:
  hostnames:
  - status.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: http
  rules:
  - filters:
    - responseHeaderModifier:
        remove:
        - x-powered-by
        set:
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: .*?(?:(?i:bot)|(?i:^curl/7\.1$)).*
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - backendRefs:
    - name: status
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
        remove:
        - x-powered-by
        set:
        - name: x-served-by
          value: edge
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
    config.aether.io/migrated-from: shop/status
  name: status
  namespace: shop
spec:
  hostnames:
  - status.example.com
  parentRefs:
  - name: aether-ingress
    namespace: aether-system
    sectionName: https
  rules:
  - filters:
    - responseHeaderModifier:
        remove:
        - x-powered-by
        set:
        - name: strict-transport-security
          value: max-age=600; includeSubDomains
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: .*?(?:(?i:bot)|(?i:^curl/7\.1$)).*
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - backendRefs:
    - name: status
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
        remove:
        - x-powered-by
        set:
        - name: strict-transport-security
          value: max-age=600; includeSubDomains
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.2

# warning: Ingress/shop/web: metadata.annotations[nginx.ingress.kubernetes.io/proxy-body-size]: chunked request bodies and those above 1024 KiB are streamed; if the backend needs a Content-Length, as Django does, set a limit within backends.requestBufferKiB of the GatewayParameters; otherwise set proxy-request-buffering to off
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  annotations:
    config.aether.io/migrated-from: shop/web
  name: web
  namespace: shop
spec:
  directResponse:
    statusCode: 403
  merge: true
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web-http
    sectionName: path-0-0
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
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
  merge: true
  requestBuffering: KnownLength
  targetRefs:
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web-http
    sectionName: path-0-0.3
  - group: gateway.networking.k8s.io
    kind: HTTPRoute
    name: web
    sectionName: path-0-0.2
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
  - filters:
    - responseHeaderModifier:
        remove:
        - x-powered-by
        set:
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: .*?(?:(?i:bot)|(?i:^curl/7\.1$)).*
      path:
        type: PathPrefix
        value: /
    name: path-0-0
  - filters:
    - responseHeaderModifier:
        remove:
        - x-powered-by
        set:
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    - requestRedirect:
        scheme: https
        statusCode: 308
      type: RequestRedirect
    matches:
    - headers:
      - name: x-forwarded-proto
        value: http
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
        remove:
        - x-powered-by
        set:
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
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
  - filters:
    - responseHeaderModifier:
        remove:
        - x-powered-by
        set:
        - name: strict-transport-security
          value: max-age=600; includeSubDomains
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - headers:
      - name: user-agent
        type: RegularExpression
        value: .*?(?:(?i:bot)|(?i:^curl/7\.1$)).*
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
        remove:
        - x-powered-by
        set:
        - name: strict-transport-security
          value: max-age=600; includeSubDomains
        - name: x-served-by
          value: edge
      type: ResponseHeaderModifier
    matches:
    - path:
        type: PathPrefix
        value: /
    name: path-0-0.2
