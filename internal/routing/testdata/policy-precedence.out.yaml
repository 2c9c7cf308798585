---
statuses:
  AuthPolicy/edge/office:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  AuthPolicy/shop/public:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True Accepted: the policy is attached; the policy cannot exempt its targets from clientIP of the binding AuthPolicy edge/office"
        - "ResolvedRefs=True"
  Gateway/edge/web:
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
      - "http, port 10080 in SharedPool: Listener edge/web/80; ScopedRouteConfiguration edge/web/80|*"
  GatewayClass/ours:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/cart:
    live:
      - "parent 0 in SharedPool: Cluster shop/cart/80~edge/limits~edge/defaults; Cluster shop/cart/80~edge/limits~shop/bound; Cluster shop/cart/80~edge/limits~shop/reset~edge/defaults; ClusterLoadAssignment shop/cart/80~edge/limits~edge/defaults; ClusterLoadAssignment shop/cart/80~edge/limits~shop/bound; ClusterLoadAssignment shop/cart/80~edge/limits~shop/reset~edge/defaults; ScopedRouteConfiguration edge/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/cart port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=cart"
  TrafficPolicy/edge/defaults:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True Accepted: the policy is attached; more specific policies (shop/bound, shop/reset) replace its loadBalancer, healthCheck on their targets"
        - "ResolvedRefs=True"
  TrafficPolicy/edge/limits:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/bound:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True Accepted: the policy is attached; the policy turns off healthCheck of TrafficPolicy edge/defaults on its targets, because it does not set merge: true; the policy replaces loadBalancer of TrafficPolicy edge/defaults; the binding TrafficPolicy edge/limits overrides this policy's timeouts, circuitBreaker"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/merged:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  TrafficPolicy/shop/reset:
    ancestors:
      "Gateway edge/web":
        - "Accepted=True Accepted: the policy is attached; the policy replaces loadBalancer of TrafficPolicy edge/defaults"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/cart/80~edge/limits~edge/defaults: "from Service/shop/cart, TrafficPolicy/edge/defaults, TrafficPolicy/edge/limits"
      shop/cart/80~edge/limits~shop/bound: "from Service/shop/cart, TrafficPolicy/edge/limits, TrafficPolicy/shop/bound"
      shop/cart/80~edge/limits~shop/reset~edge/defaults: "from Service/shop/cart, TrafficPolicy/edge/defaults, TrafficPolicy/edge/limits, TrafficPolicy/shop/reset"
    ClusterLoadAssignment:
      shop/cart/80~edge/limits~edge/defaults: []
      shop/cart/80~edge/limits~shop/bound: []
      shop/cart/80~edge/limits~shop/reset~edge/defaults: []
    Listener:
      edge/web/80:
        - "binds 127.0.0.1:10080"
        - "table edge/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.edge/web/80: 0
        aether.access_log.success_percent.edge/web/80: 100
    ScopedRouteConfiguration:
      "edge/web/80|*":
        "*":
          - "*|outdated-listener: prefix , x-envoy-aether-policy!= -> 503"
          - "*|dot-segment: regex (?i).*(?:/|%2f|%5c)\\.\\.?(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/merged/0: prefix /merged -> shop/cart/80~edge/limits~edge/defaults [x-envoy-retry-on=retriable-status-codes x-envoy-max-retries=2], within 15.003s, AuthPolicy edge/office, TrafficPolicy edge/limits,shop/merged,edge/defaults"
          - "shop/cart/merged/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+merged(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/reset/0: prefix /reset -> shop/cart/80~edge/limits~shop/reset~edge/defaults, within 5s, AuthPolicy edge/office, TrafficPolicy edge/limits,shop/reset,edge/defaults"
          - "shop/cart/bound/0: prefix /bound -> shop/cart/80~edge/limits~shop/bound, within 5s, AuthPolicy edge/office,shop/public, TrafficPolicy edge/limits,shop/bound"
          - "shop/cart/reset/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+reset(?:(?:;|/|%2f|%5c).*)? -> 404"
          - "shop/cart/bound/0/spelling: regex (?i)(?:(?:;[^/]*)?(?:/|%2f|%5c))+bound(?:(?:;|/|%2f|%5c).*)? -> 404"
    TypedExtensionConfig:
      "layout:edge/web/80": "single"
