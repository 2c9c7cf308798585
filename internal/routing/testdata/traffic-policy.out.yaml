---
statuses:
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
      internal:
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
      - "internal, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
  GatewayClass/ours:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/cart:
    live:
      - "parent 0 in SharedPool: Cluster shop/cart/80; Cluster shop/cart/80+pauses; Cluster shop/cart/80~shop/gateway; ClusterLoadAssignment shop/cart/80; ClusterLoadAssignment shop/cart/80+pauses; ClusterLoadAssignment shop/cart/80~shop/gateway; ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/cart port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=cart"
  TrafficPolicy/shop/gateway:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True Accepted: the policy is attached; more specific policies (shop/listener, shop/login) replace its timeouts, loadBalancer, circuitBreaker, healthCheck on their targets"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/invalid:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Invalid: rateLimits[0]: unit \"Fortnight\" is unknown; the policy is ignored"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/listener:
    ancestors:
      "GRPCRoute shop/cart":
        - "Accepted=False TargetNotFound: GRPCRoute shop/cart does not exist"
      "Gateway shop/web":
        - "Accepted=False TargetNotFound: Gateway shop/web has no listener named missing"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/login:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True Accepted: the policy is attached; the policy turns off timeouts, loadBalancer, circuitBreaker, healthCheck of TrafficPolicy shop/gateway on its targets, because it does not set merge: true; the policy turns off maxRequestBodyKiB of TrafficPolicy shop/listener on its targets, because it does not set merge: true"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/login-too:
    ancestors:
      "Gateway shop/web":
        - "Accepted=False Conflicted: TrafficPolicy shop/login also targets section login of HTTPRoute shop/cart and takes precedence there, because it is older or sorts first by name"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/cart/80: "from Service/shop/cart"
      shop/cart/80+pauses: "from Service/shop/cart"
      shop/cart/80~shop/gateway: "from Service/shop/cart, TrafficPolicy/shop/gateway"
    ClusterLoadAssignment:
      shop/cart/80: []
      shop/cart/80+pauses: []
      shop/cart/80~shop/gateway: []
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
        internal.example.com:
          - "shop/cart/report/0: prefix /report -> shop/cart/80+pauses, TrafficPolicy shop/listener"
          - "shop/cart/broken/0: prefix /broken -> shop/cart/80, TrafficPolicy shop/listener"
          - "shop/cart/login/0: prefix /login -> shop/cart/80, TrafficPolicy shop/login"
        shop.example.com:
          - "shop/cart/report/0: prefix /report -> shop/cart/80~shop/gateway, TrafficPolicy shop/gateway"
          - "shop/cart/broken/0: prefix /broken -> shop/cart/80~shop/gateway, within 10m0s, TrafficPolicy shop/gateway"
          - "shop/cart/login/0: prefix /login -> shop/cart/80, TrafficPolicy shop/login"
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
