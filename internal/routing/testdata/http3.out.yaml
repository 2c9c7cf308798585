---
statuses:
  Gateway/infra/direct:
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
      - "http, port 10080 in SharedPool: Listener infra/direct/80; ScopedRouteConfiguration infra/direct/80|*"
      - "https, port 10443 in SharedPool: Listener infra/direct/443; Listener infra/direct/443/quic; ScopedRouteConfiguration infra/direct/https|*; Secret infra/cert"
  Gateway/infra/proxied:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True Accepted: every listener is valid; GatewayParameters clients.http3: port 444 does not serve HTTP/3, because clients.proxyProtocol.mode is Require, and QUIC has no PROXY header; use the mode Accept"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
      - "config.aether.io/Effective=False HTTP3Unavailable: GatewayParameters clients.http3: port 444 does not serve HTTP/3, because clients.proxyProtocol.mode is Require, and QUIC has no PROXY header; use the mode Accept"
    listeners:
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
      - "https, port 10444 in SharedPool: Listener infra/proxied/444; ScopedRouteConfiguration infra/proxied/https|*; Secret infra/cert"
  Gateway/infra/taken:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True Accepted: every listener is valid; GatewayParameters clients.http3: port 445 does not serve HTTP/3, because a UDP listener has the same port; move that listener"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
      - "config.aether.io/Effective=False HTTP3Unavailable: GatewayParameters clients.http3: port 445 does not serve HTTP/3, because a UDP listener has the same port; move that listener"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      udp:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
    live:
      - "https, port 10445 in SharedPool: Listener infra/taken/445; ScopedRouteConfiguration infra/taken/https|*; Secret infra/cert"
      - "udp, port 0 in SharedPool: Cluster infra/taken/445/udp; ClusterLoadAssignment infra/taken/445/udp; Listener infra/taken/445/udp"
  Gateway/infra/younger:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: udp; accepted: none"
      - "Programmed=False Invalid: no listener can be programmed"
      - "ResolvedRefs=True"
    listeners:
      udp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 10443 is already in use by Gateway infra/direct; choose a different port"
          - "Programmed=False PortUnavailable: port 10443 is already in use by Gateway infra/direct; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Cluster:
      infra/taken/445/udp: "from Gateway/infra/taken"
    ClusterLoadAssignment:
      infra/taken/445/udp: []
    Listener:
      infra/direct/443:
        - "binds 127.0.0.1:10443"
        - "table infra/direct/https|infra/cert by [tls]"
      infra/direct/443/quic:
        - "binds 127.0.0.1:10443"
        - "table infra/direct/https|infra/cert by [all], QUIC"
      infra/direct/80:
        - "binds 127.0.0.1:10080"
        - "table infra/direct/80 by [all]"
      infra/proxied/444:
        - "binds 127.0.0.1:10444"
        - "table infra/proxied/https|infra/cert by [tls]"
      infra/taken/445:
        - "binds 127.0.0.1:10445"
        - "table infra/taken/https|infra/cert by [tls]"
      infra/taken/445/udp:
        - "binds 127.0.0.1:10445"
    Runtime:
      aether:
        aether.access_log.enabled.infra/direct/80: 0
        aether.access_log.enabled.infra/direct/https: 0
        aether.access_log.enabled.infra/proxied/https: 0
        aether.access_log.enabled.infra/taken/445/udp: 0
        aether.access_log.enabled.infra/taken/https: 0
        aether.access_log.success_percent.infra/direct/80: 100
        aether.access_log.success_percent.infra/direct/https: 100
        aether.access_log.success_percent.infra/proxied/https: 100
        aether.access_log.success_percent.infra/taken/445/udp: 100
        aether.access_log.success_percent.infra/taken/https: 100
    ScopedRouteConfiguration:
      "infra/direct/80|*": {}
      "infra/direct/https|*": {}
      "infra/proxied/https|*": {}
      "infra/taken/https|*": {}
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/direct/80": "single"
      "layout:infra/direct/https": "single"
      "layout:infra/proxied/https": "single"
      "layout:infra/taken/https": "single"
