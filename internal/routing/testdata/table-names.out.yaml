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
      80:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      plain:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "plain, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "80, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/.80|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/plain:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web/plain":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/secure:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/.80|*"
    parents:
      "0 to web/80":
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
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/.80|infra/cert by [tls]"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/.80: 0
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.success_percent.infra/web/.80: 100
        aether.access_log.success_percent.infra/web/80: 100
    ScopedRouteConfiguration:
      "infra/web/.80|*":
        "*":
          - "shop/secure/0/0: prefix /secure -> shop/a/80"
      "infra/web/80|*":
        "*":
          - "shop/plain/0/0: prefix /plain -> shop/a/80"
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/web/.80": "single"
      "layout:infra/web/80": "single"
