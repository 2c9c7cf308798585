---
statuses:
  Gateway/infra/inherits:
    addresses: []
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
      - "http, port 10080 in Gateway/infra/inherits: Listener infra/inherits/80; ScopedRouteConfiguration infra/inherits/80|*others"
  Gateway/infra/kind:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False InvalidParameters: parametersRef: ConfigMap of group \"\" is not supported; use GatewayParameters of group config.aether.io"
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
  Gateway/infra/missing:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False InvalidParameters: parametersRef: GatewayParameters infra/nowhere does not exist"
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
  Gateway/infra/of-broken:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False InvalidParameters: GatewayClass broken: parametersRef: GatewayParameters defaults: namespace is required"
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
  Gateway/infra/overrides:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True Accepted: every listener is valid; GatewayParameters drainSeconds has no effect on shared proxies, which use the installation's drain time"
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
      - "http, port 10081 in SharedPool: Listener infra/overrides/81; ScopedRouteConfiguration infra/overrides/81|*others"
  GatewayClass/broken:
    conditions:
      - "Accepted=False InvalidParameters: parametersRef: GatewayParameters defaults: namespace is required"
      - "SupportedVersion=True"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  GatewayClass/tuned:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  Gateway/infra/inherits:
    Listener:
      infra/inherits/80:
        - "binds 127.0.0.1:10080"
        - "table infra/inherits/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/inherits/80: 0
        aether.access_log.success_percent.infra/inherits/80: 100
    ScopedRouteConfiguration:
      "infra/inherits/80|*others": {}
  SharedPool:
    Listener:
      infra/overrides/81:
        - "binds 127.0.0.1:10081"
        - "table infra/overrides/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/overrides/81: 0
        aether.access_log.success_percent.infra/overrides/81: 100
    ScopedRouteConfiguration:
      "infra/overrides/81|*others": {}
