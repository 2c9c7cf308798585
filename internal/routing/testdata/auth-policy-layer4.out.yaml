---
statuses:
  AuthPolicy/shop/gateway:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True Accepted: the policy is attached; the policy does not protect the TLS, TCP and UDP listeners of Gateway shop/web (postgres, shop/extra/dns)"
        - "ResolvedRefs=True"
  AuthPolicy/shop/listener:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  AuthPolicy/shop/public:
    ancestors:
      "Gateway shop/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  Gateway/shop/web:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      postgres:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
    live:
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
      - "postgres, port 15432 in SharedPool: Listener shop/web/5432"
  GatewayClass/ours:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  ListenerSet/shop/extra:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      dns:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
    live:
      - "dns, port 0 in SharedPool: Cluster shop/web/53/udp; ClusterLoadAssignment shop/web/53/udp; Listener shop/web/53/udp"
worlds:
  SharedPool:
    Cluster:
      shop/web/53/udp: "from Gateway/shop/web, ListenerSet/shop/extra"
    ClusterLoadAssignment:
      shop/web/53/udp: []
    Listener:
      shop/web/53/udp:
        - "binds 127.0.0.1:10053"
      shop/web/5432:
        - "binds 127.0.0.1:15432"
        - "table shop/web/5432|* by [all], closes"
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/53/udp: 0
        aether.access_log.enabled.shop/web/5432: 0
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.success_percent.shop/web/53/udp: 100
        aether.access_log.success_percent.shop/web/5432: 100
        aether.access_log.success_percent.shop/web/80: 100
    ScopedRouteConfiguration:
      "shop/web/80|*": {}
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
