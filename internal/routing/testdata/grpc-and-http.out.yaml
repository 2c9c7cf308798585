---
statuses:
  GRPCRoute/shop/on-two-listeners:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
      - "parent 1 in SharedPool: ScopedRouteConfiguration shop/web/81|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "1 to web/grpc":
        - "Accepted=True"
        - "ResolvedRefs=True"
  GRPCRoute/shop/tie:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  GRPCRoute/shop/wildcard:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  Gateway/shop/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      grpc:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "GRPCRoute"
      http:
        attachedRoutes: 8
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
      - "grpc, port 10081 in SharedPool: Listener shop/web/81; ScopedRouteConfiguration shop/web/81|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/other/under-the-wildcard:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/default:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/newest:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/oldest:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/tie:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Listener:
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
      shop/web/81:
        - "binds 127.0.0.1:10081"
        - "table shop/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.enabled.shop/web/81: 0
        aether.access_log.success_percent.shop/web/80: 100
        aether.access_log.success_percent.shop/web/81: 100
    ScopedRouteConfiguration:
      "shop/web/80|*":
        "*":
          - "shop/default/0/0: prefix / -> 500"
        "*.rpc.test":
          - "grpc:shop/wildcard/0/0: prefix / -> 503"
        a.test:
          - "grpc:shop/on-two-listeners/0/0: prefix /, content-type=application/grpc -> 503"
          - "shop/oldest/0/0: prefix / -> 500"
        b.test:
          - "grpc:shop/on-two-listeners/0/0: prefix /, content-type=application/grpc -> 503"
          - "shop/newest/0/0: prefix / -> 500"
        tie.test:
          - "grpc:shop/tie/0/0: prefix /, content-type=application/grpc -> 503"
          - "shop/tie/0/0: prefix / -> 500"
        x.rpc.test:
          - "other/under-the-wildcard/0/0: prefix / -> 500"
      "shop/web/81|*":
        a.test:
          - "grpc:shop/on-two-listeners/0/0: prefix / -> 503"
        b.test:
          - "grpc:shop/on-two-listeners/0/0: prefix / -> 503"
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
      "layout:shop/web/81": "single"
