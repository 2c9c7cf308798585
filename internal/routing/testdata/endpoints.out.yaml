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
        attachedRoutes: 1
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
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False EndpointsDropped: Service shop/a port 80: dropped a.example.com in EndpointSlice a-fqdn (not a unicast IP address)"
worlds:
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80:
        - "10.0.0.1 port 8080"
        - "10.0.0.1 port 8081"
        - "10.0.0.2 port 8080"
        - "10.0.0.4 port 8080"
        - "fd00::1 port 8080"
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
          - "shop/r/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
