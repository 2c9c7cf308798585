---
statuses:
  Gateway/shop/edge:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: same-host-https, same-host-tls, tcp-with-http, http-with-tcp, twice-a, twice-b, tcp-with-host; accepted: https, tls, no-certificate, udp, tcp"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: no-certificate"
    listeners:
      http-with-tcp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is also used with a different protocol by listener tcp-with-http"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is also used with a different protocol by listener tcp-with-http"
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
      no-certificate:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret shop/nowhere: does not exist"
        supportedKinds:
          - "TLSRoute"
      same-host-https:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener same-host-tls"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener same-host-tls"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      same-host-tls:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener same-host-https"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener same-host-https"
        supportedKinds:
          - "TLSRoute"
      tcp:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
      tcp-with-host:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedValue: a listener of protocol TCP cannot have a hostname"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
      tcp-with-http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is also used with a different protocol by listener http-with-tcp"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is also used with a different protocol by listener http-with-tcp"
        supportedKinds:
          - "TCPRoute"
      tls:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TLSRoute"
      twice-a:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the same port and protocol are also used by listener twice-b"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the same port and protocol are also used by listener twice-b"
        supportedKinds:
          - "UDPRoute"
      twice-b:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the same port and protocol are also used by listener twice-a"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the same port and protocol are also used by listener twice-a"
        supportedKinds:
          - "UDPRoute"
      udp:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
    live:
      - "https, port 10443 in SharedPool: Listener shop/edge/443; ScopedRouteConfiguration shop/edge/https|*; Secret shop/cert"
      - "tls, port 10443 in SharedPool: Listener shop/edge/443"
      - "udp, port 0 in SharedPool: Cluster shop/edge/443/udp; ClusterLoadAssignment shop/edge/443/udp; Listener shop/edge/443/udp"
      - "tcp, port 10053 in SharedPool: Listener shop/edge/53"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  ListenerSet/shop/more:
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: taken, tcp-with-tls; the others are accepted"
      - "Programmed=Unknown"
    listeners:
      taken:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the same port and protocol are already used by the Gateway or another ListenerSet"
          - "Programmed=False ProtocolConflict: the same port and protocol are already used by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the same port and protocol are already used by the Gateway or another ListenerSet"
        supportedKinds:
          - "TCPRoute"
      tcp-with-tls:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "Programmed=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
        supportedKinds:
          - "TCPRoute"
      tls:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TLSRoute"
    live:
      - "tls, port 10443 in SharedPool: Listener shop/edge/443"
worlds:
  SharedPool:
    Cluster:
      shop/edge/443/udp: "from Gateway/shop/edge"
    ClusterLoadAssignment:
      shop/edge/443/udp: []
    Listener:
      shop/edge/443:
        - "binds 127.0.0.1:10443"
        - "table shop/edge/https|www.example.com,shop/cert by [www.example.com]"
        - "table shop/edge/no-certificate|db.example.com by [db.example.com], closes"
        - "table shop/edge/tls|* by [tls], closes"
        - "table shop/edge/shop/more/tls|set.example.com by [set.example.com], closes"
      shop/edge/443/udp:
        - "binds 127.0.0.1:10443"
      shop/edge/53:
        - "binds 127.0.0.1:10053"
        - "table shop/edge/53|* by [all], closes"
    Runtime:
      aether:
        aether.access_log.enabled.shop/edge/443/udp: 0
        aether.access_log.enabled.shop/edge/53: 0
        aether.access_log.enabled.shop/edge/https: 0
        aether.access_log.enabled.shop/edge/shop/more/tls: 0
        aether.access_log.enabled.shop/edge/tls: 0
        aether.access_log.success_percent.shop/edge/443/udp: 100
        aether.access_log.success_percent.shop/edge/53: 100
        aether.access_log.success_percent.shop/edge/https: 100
        aether.access_log.success_percent.shop/edge/shop/more/tls: 100
        aether.access_log.success_percent.shop/edge/tls: 100
    ScopedRouteConfiguration:
      "shop/edge/https|*":
        "*":
          - "else 421"
        db.example.com:
          - "else 421"
        set.example.com:
          - "else 421"
        www.example.com: []
    Secret:
      shop/cert: "from Secret/shop/cert"
