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
      net:
        attachedRoutes: 0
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
      - "wild, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*others"
      - "net, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*others"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/exact:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|a.example.com; ScopedRouteConfiguration infra/web/80|b.example.com"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/wild:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*others"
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
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
    ScopedRouteConfiguration:
      "infra/web/80|*others":
        "*.example.com":
          - "shop/wild/0/0: prefix /wild -> shop/a/80"
      "infra/web/80|a.example.com":
        a.example.com:
          - "shop/exact/0/0: prefix /exact -> shop/a/80"
          - "else *others"
      "infra/web/80|b.example.com":
        b.example.com:
          - "shop/exact/0/0: prefix /exact -> shop/a/80"
          - "else *others"
      "infra/web/81|*others": {}
      "infra/web/81|a.example.net":
        a.example.net: []
