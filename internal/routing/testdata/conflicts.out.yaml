---
statuses:
  Gateway/infra/all-bad:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: twin-a, twin-b; accepted: none"
      - "Programmed=False Invalid: the Gateway is not accepted"
      - "ResolvedRefs=True"
    listeners:
      twin-a:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-b"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-b"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      twin-b:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-a"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-a"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: twin-a, twin-b, plain, secure; accepted: good, beside"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      beside:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      good:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      plain:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is also used with a different protocol by listener secure"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is also used with a different protocol by listener secure"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      secure:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is also used with a different protocol by listener plain"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is also used with a different protocol by listener plain"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      twin-a:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-b"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-b"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      twin-b:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-a"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-a"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "good, port 18080 in SharedPool: Listener infra/web/8080; ScopedRouteConfiguration infra/web/8080|*"
      - "beside, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/8080:
        - "binds 127.0.0.1:18080"
        - "table infra/web/8080 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/8080: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/8080: 100
    ScopedRouteConfiguration:
      "infra/web/8080|*": {}
      "infra/web/80|*":
        b.example.com: []
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/8080": "single"
