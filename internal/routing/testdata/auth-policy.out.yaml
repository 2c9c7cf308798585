---
statuses:
  AuthPolicy/shop/empty-keys:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: spec.apiKey.secretRef: Secret shop/empty has 0 entries, but needs 1 to 10000; requests to the policy's targets fail"
        - "ResolvedRefs=False InvalidSecretRef: spec.apiKey.secretRef: Secret shop/empty has 0 entries, but needs 1 to 10000"
  AuthPolicy/shop/login:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service auth/login port 80 has no endpoints, so the proxy's calls to it fail: no EndpointSlice in its namespace has the label kubernetes.io/service-name=login"
  AuthPolicy/shop/no-grant:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: spec.external.backendRef: backendRef auth/private: no ReferenceGrant in namespace auth allows references from AuthPolicies in namespace shop; requests to the policy's targets fail"
        - "ResolvedRefs=False RefNotPermitted: spec.external.backendRef: backendRef auth/private: no ReferenceGrant in namespace auth allows references from AuthPolicies in namespace shop"
  AuthPolicy/shop/no-keys:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: spec.apiKey.secretRef: Secret shop/missing does not exist; requests to the policy's targets fail"
        - "ResolvedRefs=False InvalidSecretRef: spec.apiKey.secretRef: Secret shop/missing does not exist"
  AuthPolicy/shop/outside:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: spec.jwt.providers[0].keys.remote.backendRef: Service shop/outside is of type ExternalName; to allow it, set spec.backends.allowExternalNames to true in the GatewayParameters of Gateway shop/web, and not to false in those of its class; requests to the policy's targets fail"
        - "ResolvedRefs=False InvalidKind: spec.jwt.providers[0].keys.remote.backendRef: Service shop/outside is of type ExternalName; to allow it, set spec.backends.allowExternalNames to true in the GatewayParameters of Gateway shop/web, and not to false in those of its class"
  AuthPolicy/shop/plaintext:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: spec.basic.userHeader: Authorization carries the client's credentials; choose another header; requests to the policy's targets fail"
        - "ResolvedRefs=False InvalidSecretRef: spec.basic.secretRef: Secret shop/client has an invalid entry .htpasswd: line 1: the password is not a complete bcrypt, MD5, SHA-1, SHA-256 or SHA-512 hash; create the line with \"htpasswd -B\""
  Gateway/shop/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
  GatewayClass/ours:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/cart:
    live:
      - "parent 0 in SharedPool: Cluster auth/login/80; Cluster shop/cart/80; ClusterLoadAssignment auth/login/80; ClusterLoadAssignment shop/cart/80; ScopedRouteConfiguration shop/web/80|*; Secret authpolicy/shop/login/4c0dd49d50d709a2a26a0907; Secret authpolicy/shop/login/client-secret; Secret authpolicy/shop/login/cookie-key"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/cart port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=cart"
worlds:
  SharedPool:
    Cluster:
      auth/login/80: "from Service/auth/login"
      shop/cart/80: "from Service/shop/cart"
    ClusterLoadAssignment:
      auth/login/80: []
      shop/cart/80: []
    Listener:
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.success_percent.shop/web/80: 100
    ScopedRouteConfiguration:
      "shop/web/80|*":
        "*":
          - "*|outdated-listener: prefix , x-envoy-aether-policy!= -> 503"
          - "*|shop|login|callback: exact /oauth2/callback, ?state=aether-cba8e9f1-.* -> 404, AuthPolicy shop/login"
          - "*|shop|login|logout: exact /oauth2/logout, cookie=.*aether-cba8e9f1-session.* -> 404, AuthPolicy shop/login"
          - "*|dot-segment: regex (?i).*(?:/|%2f|%5c)\\.\\.?(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/empty-keys/0: prefix /empty-keys -> 500, AuthPolicy shop/empty-keys"
          - "shop/cart/empty-keys/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+empty-keys(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/plaintext/0: prefix /plaintext -> 500, AuthPolicy shop/plaintext"
          - "shop/cart/plaintext/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+plaintext(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/no-grant/0: prefix /no-grant -> 500, AuthPolicy shop/no-grant"
          - "shop/cart/no-grant/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+no-grant(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/outside/0: prefix /outside -> 500, AuthPolicy shop/outside"
          - "shop/cart/no-keys/0: prefix /no-keys -> 500, AuthPolicy shop/no-keys"
          - "shop/cart/outside/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+outside(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/no-keys/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+no-keys(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/login/0: prefix /login -> shop/cart/80, AuthPolicy shop/login"
          - "shop/cart/login/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+login(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "*|shop|login|logged-out: exact /oauth2/logout -> 404, AuthPolicy shop/login"
    Secret:
      authpolicy/shop/login/4c0dd49d50d709a2a26a0907: "from AuthPolicy/shop/login"
      authpolicy/shop/login/client-secret: "from AuthPolicy/shop/login"
      authpolicy/shop/login/cookie-key: "from AuthPolicy/shop/login"
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
