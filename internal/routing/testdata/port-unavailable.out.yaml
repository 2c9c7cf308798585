---
statuses:
  Gateway/infra/a-younger:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: http; accepted: own"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 1
        conditions:
          - "Accepted=False PortUnavailable: port 10080 is already in use by Gateway infra/b-older; choose a different port"
          - "Programmed=False PortUnavailable: port 10080 is already in use by Gateway infra/b-older; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      own:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "own, port 10081 in SharedPool: Listener infra/a-younger/81; ScopedRouteConfiguration infra/a-younger/81|*"
  Gateway/infra/b-older:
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
      - "http, port 10080 in SharedPool: Listener infra/b-older/80; ScopedRouteConfiguration infra/b-older/80|*"
  Gateway/infra/c-same-age:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: http; accepted: none"
      - "Programmed=False Invalid: no listener can be programmed"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 10080 is already in use by Gateway infra/b-older; choose a different port"
          - "Programmed=False PortUnavailable: port 10080 is already in use by Gateway infra/b-older; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/a-younger/81|*"
      - "parent 1 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/b-older/80|*"
    parents:
      "0 to a-younger":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
      "1 to b-older":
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
      infra/a-younger/81:
        - "binds 127.0.0.1:10081"
        - "table infra/a-younger/81 by [all]"
      infra/b-older/80:
        - "binds 127.0.0.1:10080"
        - "table infra/b-older/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/a-younger/81: 0
        aether.access_log.enabled.infra/b-older/80: 0
        aether.access_log.success_percent.infra/a-younger/81: 100
        aether.access_log.success_percent.infra/b-older/80: 100
    ScopedRouteConfiguration:
      "infra/a-younger/81|*":
        "*":
          - "shop/r/0/0: prefix / -> shop/a/80"
      "infra/b-older/80|*":
        "*":
          - "shop/r/0/0: prefix / -> shop/a/80"
    TypedExtensionConfig:
      "layout:infra/a-younger/81": "single"
      "layout:infra/b-older/80": "single"
