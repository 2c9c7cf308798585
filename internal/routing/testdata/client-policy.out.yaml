---
statuses:
  Gateway/infra/by-class:
    addresses:
      - "IPAddress 127.0.0.1"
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
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/by-class/80; ScopedRouteConfiguration infra/by-class/80|*"
      - "https, port 10443 in SharedPool: Listener infra/by-class/443; ScopedRouteConfiguration infra/by-class/https|*; Secret infra/cert"
  Gateway/infra/by-its-own:
    addresses:
      - "IPAddress 127.0.0.1"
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
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10081 in SharedPool: Listener infra/by-its-own/81; ScopedRouteConfiguration infra/by-its-own/81|*"
      - "https, port 10444 in SharedPool: Listener infra/by-its-own/444; ScopedRouteConfiguration infra/by-its-own/https|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/by-class/443:
        - "binds 127.0.0.1:10443"
        - "table infra/by-class/https|infra/cert by [tls] of 10.0.0.0/8, from TLSv1_3"
      infra/by-class/80:
        - "binds 127.0.0.1:10080"
        - "table infra/by-class/80 by [all] of 10.0.0.0/8"
      infra/by-its-own/444:
        - "binds 127.0.0.1:10444"
        - "table infra/by-its-own/https|infra/cert by [tls] of 10.0.0.0/8, from TLSv1_3"
        - "table infra/by-its-own/https|infra/cert|direct by [tls], from TLSv1_3"
      infra/by-its-own/81:
        - "binds 127.0.0.1:10081"
        - "table infra/by-its-own/81 by [all] of 10.0.0.0/8"
        - "table infra/by-its-own/81|direct by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/by-class/80: 0
        aether.access_log.enabled.infra/by-class/https: 0
        aether.access_log.enabled.infra/by-its-own/81: 0
        aether.access_log.enabled.infra/by-its-own/https: 0
        aether.access_log.success_percent.infra/by-class/80: 100
        aether.access_log.success_percent.infra/by-class/https: 100
        aether.access_log.success_percent.infra/by-its-own/81: 100
        aether.access_log.success_percent.infra/by-its-own/https: 100
        envoy.resource_limits.listener.infra/by-class/443.connection_limit: 1000
        envoy.resource_limits.listener.infra/by-class/80.connection_limit: 1000
    ScopedRouteConfiguration:
      "infra/by-class/80|*": {}
      "infra/by-class/https|*": {}
      "infra/by-its-own/81|*": {}
      "infra/by-its-own/https|*": {}
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/by-class/80": "single"
      "layout:infra/by-class/https": "single"
      "layout:infra/by-its-own/81": "single"
      "layout:infra/by-its-own/https": "single"
