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
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
  Gateway/inherits/web:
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
    live:
      - "http, port 10082 in SharedPool: Listener inherits/web/82; ScopedRouteConfiguration inherits/web/82|*"
  Gateway/quiet/web:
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
    live:
      - "http, port 10081 in SharedPool: Listener quiet/web/81; ScopedRouteConfiguration quiet/web/81|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  MeshConfig/aether-system/default:
    conditions:
      - "UnknownFields=False None: every field is known"
    effective: "logs true by aether-system/default, success 10% by aether-system/default"
    live:
      - "in SharedPool: Runtime aether"
  MeshConfig/quiet/default:
    conditions:
      - "UnknownFields=True UnknownFields: this version ignores these unknown fields: proxy.accessLogEnable"
    effective: "logs false by quiet/default, success 10% by aether-system/default"
    live:
      - "in SharedPool: Runtime aether"
worlds:
  SharedPool:
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      inherits/web/82:
        - "binds 127.0.0.1:10082"
        - "table inherits/web/82 by [all]"
      quiet/web/81:
        - "binds 127.0.0.1:10081"
        - "table quiet/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 100
        aether.access_log.enabled.inherits/web/82: 100
        aether.access_log.enabled.quiet/web/81: 0
        aether.access_log.success_percent.infra/web/80: 10
        aether.access_log.success_percent.inherits/web/82: 10
        aether.access_log.success_percent.quiet/web/81: 10
    ScopedRouteConfiguration:
      "infra/web/80|*": {}
      "inherits/web/82|*": {}
      "quiet/web/81|*": {}
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:inherits/web/82": "single"
      "layout:quiet/web/81": "single"
