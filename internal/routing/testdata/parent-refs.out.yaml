---
statuses:
  Gateway/infra/second:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      a:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "a, port 10090 in SharedPool: Listener infra/second/90; ScopedRouteConfiguration infra/second/90|*"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      a:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      b:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "a, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "b, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/81|*"
      - "parent 2 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/second/90|*"
    parents:
      "0 to web/b":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
      "1 to web/nope":
        - "Accepted=False NoMatchingParent: Gateway infra/web has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
      "2 to second":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
      "3 to second":
        - "Accepted=False NoMatchingParent: Gateway infra/second has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80: []
    Listener:
      infra/second/90:
        - "binds 127.0.0.1:10090"
        - "table infra/second/90 by [all]"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/second/90: 0
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.success_percent.infra/second/90: 100
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
    ScopedRouteConfiguration:
      "infra/second/90|*":
        "*":
          - "shop/r/0/0: prefix / -> shop/a/80"
      "infra/web/80|*": {}
      "infra/web/81|*":
        "*":
          - "shop/r/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/second/90": "single"
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
