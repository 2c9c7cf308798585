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
        attachedRoutes: 13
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
  HTTPRoute/shop/all-zero:
    live:
      - "parent 0 in SharedPool: Cluster shop/good/80; ClusterLoadAssignment shop/good/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoWeight: every backend of rule 0 has weight 0, so matching requests get 500"
  HTTPRoute/shop/external:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidKind: Service shop/external is of type ExternalName; to allow it, set spec.backends.allowExternalNames to true in the GatewayParameters of Gateway infra/web, and not to false in those of its class"
  HTTPRoute/shop/granted:
    live:
      - "parent 0 in SharedPool: Cluster vault/granted/80; ClusterLoadAssignment vault/granted/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service vault/granted port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=granted"
  HTTPRoute/shop/h2c:
    live:
      - "parent 0 in SharedPool: Cluster shop/h2c/80; ClusterLoadAssignment shop/h2c/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/h2c port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=h2c"
  HTTPRoute/shop/kind:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidKind: backendRef shop/good: Bucket of group \"example.com\" is not supported; use a Service"
  HTTPRoute/shop/missing:
    live:
      - "parent 0 in SharedPool: Cluster shop/good/80; ClusterLoadAssignment shop/good/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/nowhere does not exist"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/good port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=good"
  HTTPRoute/shop/no-port:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: backendRef shop/good: port is required for a Service"
  HTTPRoute/shop/none:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/not-granted:
    live:
      - "parent 0 in SharedPool: Cluster shop/good/80; ClusterLoadAssignment shop/good/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef vault/secret: no ReferenceGrant in namespace vault allows references from HTTPRoutes in namespace shop"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/good port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=good"
  HTTPRoute/shop/port:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/good has no TCP port 81"
  HTTPRoute/shop/udp:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/udp has no TCP port 80"
  HTTPRoute/shop/wss:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False UnsupportedProtocol: Service shop/wss port 80: appProtocol requires TLS; add a BackendTLSPolicy for this port"
  HTTPRoute/shop/zero:
    live:
      - "parent 0 in SharedPool: Cluster shop/good/80; Cluster shop/h2c/80; ClusterLoadAssignment shop/good/80; ClusterLoadAssignment shop/h2c/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/h2c port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=h2c"
worlds:
  SharedPool:
    Cluster:
      shop/good/80: "from Service/shop/good"
      shop/h2c/80: "from Service/shop/h2c"
      vault/granted/80: "from Service/vault/granted"
    ClusterLoadAssignment:
      shop/good/80: []
      shop/h2c/80: []
      vault/granted/80: []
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
        all-zero.example.com:
          - "shop/all-zero/0/0: prefix / -> 500"
        external.example.com:
          - "shop/external/0/0: prefix / -> 500"
        granted.example.com:
          - "shop/granted/0/0: prefix / -> vault/granted/80"
        h2c.example.com:
          - "shop/h2c/0/0: prefix / -> shop/h2c/80"
        kind.example.com:
          - "shop/kind/0/0: prefix / -> 500"
        missing.example.com:
          - "shop/missing/0/0/0: prefix /, below 750000 -> shop/good/80"
          - "shop/missing/0/0/1: prefix / -> 500"
        no-port.example.com:
          - "shop/no-port/0/0: prefix / -> 500"
        none.example.com:
          - "shop/none/0/0: prefix / -> 500"
        not-granted.example.com:
          - "shop/not-granted/0/0/0: prefix /, below 500000 -> 500"
          - "shop/not-granted/0/0/1: prefix / -> shop/good/80"
        port.example.com:
          - "shop/port/0/0: prefix / -> 500"
        udp.example.com:
          - "shop/udp/0/0: prefix / -> 500"
        wss.example.com:
          - "shop/wss/0/0: prefix / -> 500"
        zero.example.com:
          - "shop/zero/0/0: prefix / -> shop/h2c/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
