---
statuses:
  Gateway/infra/no-port:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: high; accepted: none"
      - "Programmed=False Invalid: the Gateway is not accepted"
      - "ResolvedRefs=True"
    listeners:
      high:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 60000 plus the port offset is 70000, which is outside the range 1-65535"
          - "Programmed=False PortUnavailable: port 60000 plus the port offset is 70000, which is outside the range 1-65535"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: sctp, passthrough, options, no-host; accepted: kinds, no-kinds"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: kinds, no-kinds"
    listeners:
      kinds:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind TCPRoute of group \"gateway.networking.k8s.io\" are not supported on a listener of protocol HTTP"
        supportedKinds:
          - "HTTPRoute"
      no-host:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedValue: \"under_score.example.com\" is not a valid hostname"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      no-kinds:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidRouteKinds: routes of kind HTTPRoute of group \"example.com\" are not supported on a listener of protocol HTTP"
        supportedKinds: []
      options:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedValue: TLS options are not supported"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      passthrough:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedValue: TLS mode Passthrough is not supported for HTTPS"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      sctp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedProtocol: protocol example.com/sctp is not supported"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds: []
    live:
      - "kinds, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "no-kinds, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/infra/no-kinds:
    parents:
      "0 to web/no-kinds":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=False BackendNotFound: Service infra/a does not exist"
worlds:
  SharedPool:
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
    ScopedRouteConfiguration:
      "infra/web/80|*": {}
      "infra/web/81|*": {}
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
