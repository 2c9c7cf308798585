---
statuses:
  Gateway/shop/web:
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
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/missing:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/no-1 does not exist; Service shop/no-2 does not exist; Service shop/misspelt has no TCP port 81"
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/misspelt/80; Cluster shop/other-port/80; Cluster shop/selecting/80; Cluster shop/starting/80; Cluster shop/unused/80; ClusterLoadAssignment shop/misspelt/80; ClusterLoadAssignment shop/other-port/80; ClusterLoadAssignment shop/selecting/80; ClusterLoadAssignment shop/starting/80; ClusterLoadAssignment shop/unused/80; ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/selecting port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=selecting, and none has been generated from its selector; Service shop/misspelt port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=misspelt; Service shop/other-port port 80 has no endpoints, so requests to it get 503: none of its EndpointSlices has a TCP port named http to match the Service port; Service shop/starting port 80 has no endpoints, so requests to it get 503: none of the addresses in its EndpointSlices is ready"
  HTTPRoute/shop/scaled-down:
    live:
      - "parent 0 in SharedPool: Cluster shop/scaled-down/80; ClusterLoadAssignment shop/scaled-down/80; ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/scaled-down port 80 has no endpoints, so requests to it get 503: its selector matches no running pod"
worlds:
  SharedPool:
    Cluster:
      shop/misspelt/80: "from Service/shop/misspelt"
      shop/other-port/80: "from Service/shop/other-port"
      shop/scaled-down/80: "from Service/shop/scaled-down"
      shop/selecting/80: "from Service/shop/selecting"
      shop/starting/80: "from Service/shop/starting"
      shop/unused/80: "from Service/shop/unused"
    ClusterLoadAssignment:
      shop/misspelt/80: []
      shop/other-port/80: []
      shop/scaled-down/80: []
      shop/selecting/80: []
      shop/starting/80: []
      shop/unused/80: []
    Listener:
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.success_percent.shop/web/80: 100
    ScopedRouteConfiguration:
      "shop/web/80|*":
        "*":
          - "shop/missing/0/0: prefix /y -> 500"
          - "shop/r/1/0: prefix /x -> shop/other-port/80*1 shop/selecting/80*1 shop/starting/80*1"
          - "shop/scaled-down/0/0: prefix /z -> shop/scaled-down/80"
          - "shop/r/0/0: prefix / -> shop/misspelt/80*1 shop/selecting/80*1"
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
