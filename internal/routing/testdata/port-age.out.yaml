---
statuses:
  Gateway/infra/oldest:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 2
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
      - "http, port 10080 in SharedPool: Listener infra/oldest/80; ScopedRouteConfiguration infra/oldest/80|*"
  Gateway/infra/younger:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: early; accepted: http"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      early:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 19091 is already in use by Gateway infra/oldest; choose a different port"
          - "Programmed=False PortUnavailable: port 19091 is already in use by Gateway infra/oldest; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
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
      - "http, port 19090 in SharedPool: Listener infra/younger/9090; ScopedRouteConfiguration infra/younger/9090|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  ListenerSet/shop/before-its-gateway:
    conditions:
      - "Accepted=False ListenersNotValid: no listener is valid"
      - "Programmed=False ListenersNotValid: no listener can be programmed"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 10080 is already in use by another Gateway; choose a different port"
          - "Programmed=False PortUnavailable: port 10080 is already in use by another Gateway; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  ListenerSet/shop/takes-what-is-there:
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: http; the others are accepted"
      - "Programmed=Unknown"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 19090 is already in use by another Gateway; choose a different port"
          - "Programmed=False PortUnavailable: port 19090 is already in use by another Gateway; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      own:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "own, port 19092 in SharedPool: Listener infra/oldest/9092; ScopedRouteConfiguration infra/oldest/9092|*"
  ListenerSet/shop/was-there-first:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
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
      - "http, port 19091 in SharedPool: Listener infra/oldest/9091; ScopedRouteConfiguration infra/oldest/9091|*"
worlds:
  SharedPool:
    Listener:
      infra/oldest/80:
        - "binds 127.0.0.1:10080"
        - "table infra/oldest/80 by [all]"
      infra/oldest/9091:
        - "binds 127.0.0.1:19091"
        - "table infra/oldest/9091 by [all]"
      infra/oldest/9092:
        - "binds 127.0.0.1:19092"
        - "table infra/oldest/9092 by [all]"
      infra/younger/9090:
        - "binds 127.0.0.1:19090"
        - "table infra/younger/9090 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/oldest/80: 0
        aether.access_log.enabled.infra/oldest/9091: 0
        aether.access_log.enabled.infra/oldest/9092: 0
        aether.access_log.enabled.infra/younger/9090: 0
        aether.access_log.success_percent.infra/oldest/80: 100
        aether.access_log.success_percent.infra/oldest/9091: 100
        aether.access_log.success_percent.infra/oldest/9092: 100
        aether.access_log.success_percent.infra/younger/9090: 100
    ScopedRouteConfiguration:
      "infra/oldest/80|*": {}
      "infra/oldest/9091|*": {}
      "infra/oldest/9092|*": {}
      "infra/younger/9090|*": {}
    TypedExtensionConfig:
      "layout:infra/oldest/80": "single"
      "layout:infra/oldest/9091": "single"
      "layout:infra/oldest/9092": "single"
      "layout:infra/younger/9090": "single"
