---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      all:
        attachedRoutes: 3
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      named:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      red:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      same:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "same, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "all, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
      - "red, port 10082 in SharedPool: Listener infra/web/82; ScopedRouteConfiguration infra/web/82|*"
      - "named, port 10083 in SharedPool: Listener infra/web/83; ScopedRouteConfiguration infra/web/83|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/blog/r:
    live:
      - "parent 0 in SharedPool: Cluster blog/a/80; ClusterLoadAssignment blog/a/80; ScopedRouteConfiguration infra/web/81|*; ScopedRouteConfiguration infra/web/82|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service blog/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/infra/r:
    live:
      - "parent 0 in SharedPool: Cluster infra/a/80; ClusterLoadAssignment infra/a/80; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/81|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service infra/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/81|*; ScopedRouteConfiguration infra/web/83|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/refused:
    parents:
      "0 to web/same":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace shop"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      blog/a/80: "from Service/blog/a"
      infra/a/80: "from Service/infra/a"
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      blog/a/80: []
      infra/a/80: []
      shop/a/80: []
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
      infra/web/82:
        - "binds 127.0.0.1:10082"
        - "table infra/web/82 by [all]"
      infra/web/83:
        - "binds 127.0.0.1:10083"
        - "table infra/web/83 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.enabled.infra/web/82: 0
        aether.access_log.enabled.infra/web/83: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
        aether.access_log.success_percent.infra/web/82: 100
        aether.access_log.success_percent.infra/web/83: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        "*":
          - "infra/r/0/0: prefix / -> infra/a/80"
      "infra/web/81|*":
        "*":
          - "blog/r/0/0: prefix / -> blog/a/80"
          - "infra/r/0/0: prefix / -> infra/a/80"
          - "shop/r/0/0: prefix / -> shop/a/80"
      "infra/web/82|*":
        "*":
          - "blog/r/0/0: prefix / -> blog/a/80"
      "infra/web/83|*":
        "*":
          - "shop/r/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
      "layout:infra/web/82": "single"
      "layout:infra/web/83": "single"
