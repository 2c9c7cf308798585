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
      http:
        attachedRoutes: 3
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/blog/older-too:
    live:
      - "parent 0 in SharedPool: Cluster blog/a/80; ClusterLoadAssignment blog/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service blog/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/newer:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/older:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
worlds:
  SharedPool:
    Cluster:
      blog/a/80: "from Service/blog/a"
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      blog/a/80: []
      shop/a/80: []
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.success_percent.infra/web/80: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        "*":
          - "shop/newer/1/0: exact /foo -> shop/a/80"
          - "shop/newer/1/1: regex /f.* -> shop/a/80"
          - "shop/newer/1/2: prefix /foo/bar -> shop/a/80"
          - "shop/newer/2/0: prefix /foo, :method=GET -> shop/a/80"
          - "shop/newer/2/1: prefix /foo, a=x, b=2 -> shop/a/80"
          - "shop/newer/2/2: prefix /foo, a=x -> shop/a/80"
          - "shop/newer/2/3: prefix /foo, ?q=v -> shop/a/80"
          - "blog/older-too/0/0: prefix /foo -> blog/a/80"
          - "shop/older/0/0: prefix /foo -> shop/a/80"
          - "shop/newer/1/3: prefix /foo -> shop/a/80"
          - "shop/older/0/1: prefix / -> shop/a/80"
          - "shop/newer/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
