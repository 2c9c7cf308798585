---
statuses:
  Gateway/infra/any:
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
      - "http, port 10080 in SharedPool: Listener infra/any/80; ScopedRouteConfiguration infra/any/80|*"
  Gateway/infra/other:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=False AddressNotUsable: address 192.0.2.1 is not published by this installation; correct or remove spec.addresses"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  Gateway/infra/ours:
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
      - "http, port 10081 in SharedPool: Listener infra/ours/81; ScopedRouteConfiguration infra/ours/81|*"
  Gateway/infra/type:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False UnsupportedAddress: addresses of type Hostname are not supported"
      - "Programmed=False Invalid: the Gateway is not accepted"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/any/80:
        - "binds 127.0.0.1:10080"
        - "table infra/any/80 by [all]"
      infra/ours/81:
        - "binds 127.0.0.1:10081"
        - "table infra/ours/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/any/80: 0
        aether.access_log.enabled.infra/ours/81: 0
        aether.access_log.success_percent.infra/any/80: 100
        aether.access_log.success_percent.infra/ours/81: 100
    ScopedRouteConfiguration:
      "infra/any/80|*": {}
      "infra/ours/81|*": {}
    TypedExtensionConfig:
      "layout:infra/any/80": "single"
      "layout:infra/ours/81": "single"
