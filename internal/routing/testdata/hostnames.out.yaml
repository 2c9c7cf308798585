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
      any:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      exact:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      wild:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "exact, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "wild, port 18080 in SharedPool: Listener infra/web/8080; ScopedRouteConfiguration infra/web/8080|*"
      - "any, port 19090 in SharedPool: Listener infra/web/9090; ScopedRouteConfiguration infra/web/9090|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/elsewhere:
    parents:
      "0 to web/wild":
        - "Accepted=False NoMatchingListenerHostname: none of the route's hostnames matches a listener hostname"
        - "ResolvedRefs=True"
  HTTPRoute/shop/mixed:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/8080|*; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/9090|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/none:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/8080|*; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/9090|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
worlds:
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80: []
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/8080:
        - "binds 127.0.0.1:18080"
        - "table infra/web/8080 by [all]"
      infra/web/9090:
        - "binds 127.0.0.1:19090"
        - "table infra/web/9090 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/8080: 0
        aether.access_log.enabled.infra/web/9090: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/8080: 100
        aether.access_log.success_percent.infra/web/9090: 100
    ScopedRouteConfiguration:
      "infra/web/8080|*":
        "*.example.com":
          - "shop/mixed/0/0: prefix / -> shop/a/80"
          - "shop/none/0/0: prefix / -> shop/a/80"
        deep.two.example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
        one.example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
      "infra/web/80|*":
        one.example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
          - "shop/none/0/0: prefix / -> shop/a/80"
      "infra/web/9090|*":
        "*":
          - "shop/none/0/0: prefix / -> shop/a/80"
        "*.example.com":
          - "shop/mixed/0/0: prefix / -> shop/a/80"
        deep.two.example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
        example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
        one.example.com:
          - "shop/mixed/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/8080": "single"
      "layout:infra/web/9090": "single"
