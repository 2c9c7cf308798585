---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: both, none, core, tcp, both-bad"
    listeners:
      both:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind TCPRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTP; routes of kind TLSRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTP"
        supportedKinds:
          - "HTTPRoute"
      both-bad:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret infra/nowhere: does not exist; routes of kind UDPRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTPS"
        supportedKinds: []
      core:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind HTTPRoute of group \"\" are not supported on a listener of protocol HTTP"
        supportedKinds: []
      empty:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      none:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind TLSRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTP"
        supportedKinds: []
      tcp:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind HTTPRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol TCP"
        supportedKinds: []
    live:
      - "both, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "none, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
      - "core, port 10082 in SharedPool: Listener infra/web/82; ScopedRouteConfiguration infra/web/82|*"
      - "tcp, port 10083 in SharedPool: Listener infra/web/83"
      - "empty, port 10084 in SharedPool: Listener infra/web/84; ScopedRouteConfiguration infra/web/84|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/infra/app:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
      - "parent 4 in SharedPool: ScopedRouteConfiguration infra/web/84|*"
    parents:
      "0 to web/both":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "1 to web/none":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
      "2 to web/core":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
      "3 to web/tcp":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
      "4 to web/empty":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "5 to web/both-bad":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
      "6 to ListenerSet more":
        - "Accepted=True"
        - "ResolvedRefs=True"
  ListenerSet/infra/more:
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: conflicted; the others are accepted"
      - "Programmed=Unknown"
    listeners:
      conflicted:
        attachedRoutes: 1
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "Programmed=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      none:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind TLSRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTP"
        supportedKinds: []
    live:
      - "none, port 10085 in SharedPool: Listener infra/web/85; ScopedRouteConfiguration infra/web/85|*"
worlds:
  SharedPool:
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
      infra/web/82:
        - "binds 127.0.0.1:10082"
        - "table infra/web/82 by [all]"
      infra/web/83:
        - "binds 127.0.0.1:10083"
        - "table infra/web/83|* by [all], closes"
      infra/web/84:
        - "binds 127.0.0.1:10084"
        - "table infra/web/84 by [all]"
      infra/web/85:
        - "binds 127.0.0.1:10085"
        - "table infra/web/85 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.enabled.infra/web/82: 0
        aether.access_log.enabled.infra/web/83: 0
        aether.access_log.enabled.infra/web/84: 0
        aether.access_log.enabled.infra/web/85: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
        aether.access_log.success_percent.infra/web/82: 100
        aether.access_log.success_percent.infra/web/83: 100
        aether.access_log.success_percent.infra/web/84: 100
        aether.access_log.success_percent.infra/web/85: 100
    ScopedRouteConfiguration:
      "infra/web/80|*": {}
      "infra/web/81|*": {}
      "infra/web/82|*": {}
      "infra/web/84|*": {}
      "infra/web/85|*": {}
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
      "layout:infra/web/82": "single"
      "layout:infra/web/84": "single"
      "layout:infra/web/85": "single"
