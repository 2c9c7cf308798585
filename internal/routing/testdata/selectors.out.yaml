---
statuses:
  Gateway/infra/invalid:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True Accepted: every listener is valid; allowedListeners.namespaces.selector is invalid and selects no namespace: \"Sideways\" is not a valid label selector operator"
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
      - "http, port 10088 in SharedPool: Listener infra/invalid/88; ScopedRouteConfiguration infra/invalid/88|*"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: invalid; accepted: no-selector, empty, not-blue, without-team, both, by-name, ignored"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      both:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      by-name:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      empty:
        attachedRoutes: 3
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      ignored:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      invalid:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedValue: allowedRoutes.namespaces.selector: values: Invalid value: null: for 'in', 'notin' operators, values set can't be empty"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      no-selector:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      not-blue:
        attachedRoutes: 3
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      without-team:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "no-selector, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "empty, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
      - "not-blue, port 10082 in SharedPool: Listener infra/web/82; ScopedRouteConfiguration infra/web/82|*"
      - "without-team, port 10083 in SharedPool: Listener infra/web/83; ScopedRouteConfiguration infra/web/83|*"
      - "both, port 10084 in SharedPool: Listener infra/web/84; ScopedRouteConfiguration infra/web/84|*"
      - "by-name, port 10085 in SharedPool: Listener infra/web/85; ScopedRouteConfiguration infra/web/85|*"
      - "ignored, port 10087 in SharedPool: Listener infra/web/87; ScopedRouteConfiguration infra/web/87|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/bare/app:
    live:
      - "parent 1 in SharedPool: ScopedRouteConfiguration infra/web/81|*"
      - "parent 2 in SharedPool: ScopedRouteConfiguration infra/web/82|*"
      - "parent 3 in SharedPool: ScopedRouteConfiguration infra/web/83|*"
    parents:
      "0 to web/no-selector":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace bare"
        - "ResolvedRefs=True"
      "1 to web/empty":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "2 to web/not-blue":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "3 to web/without-team":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "4 to web/both":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace bare"
        - "ResolvedRefs=True"
  HTTPRoute/labelled/app:
    live:
      - "parent 1 in SharedPool: ScopedRouteConfiguration infra/web/81|*"
      - "parent 2 in SharedPool: ScopedRouteConfiguration infra/web/82|*"
    parents:
      "0 to web/no-selector":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
      "1 to web/empty":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "2 to web/not-blue":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "3 to web/without-team":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
      "4 to web/both":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
      "5 to web/by-name":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
      "6 to web/invalid":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
      "7 to web/ignored":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace labelled"
        - "ResolvedRefs=True"
  HTTPRoute/referred-to/app:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/81|*; ScopedRouteConfiguration infra/web/82|*; ScopedRouteConfiguration infra/web/83|*; ScopedRouteConfiguration infra/web/85|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  ListenerSet/labelled/not-selected:
    conditions:
      - "Accepted=False NotAllowed: the Gateway's allowedListeners does not allow this ListenerSet"
      - "Programmed=False NotAllowed: the Gateway's allowedListeners does not allow this ListenerSet"
    listeners: {}
worlds:
  SharedPool:
    Listener:
      infra/invalid/88:
        - "binds 127.0.0.1:10088"
        - "table infra/invalid/88 by [all]"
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
        - "table infra/web/83 by [all]"
      infra/web/84:
        - "binds 127.0.0.1:10084"
        - "table infra/web/84 by [all]"
      infra/web/85:
        - "binds 127.0.0.1:10085"
        - "table infra/web/85 by [all]"
      infra/web/87:
        - "binds 127.0.0.1:10087"
        - "table infra/web/87 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/invalid/88: 0
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.enabled.infra/web/82: 0
        aether.access_log.enabled.infra/web/83: 0
        aether.access_log.enabled.infra/web/84: 0
        aether.access_log.enabled.infra/web/85: 0
        aether.access_log.enabled.infra/web/87: 0
        aether.access_log.success_percent.infra/invalid/88: 100
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
        aether.access_log.success_percent.infra/web/82: 100
        aether.access_log.success_percent.infra/web/83: 100
        aether.access_log.success_percent.infra/web/84: 100
        aether.access_log.success_percent.infra/web/85: 100
        aether.access_log.success_percent.infra/web/87: 100
    ScopedRouteConfiguration:
      "infra/invalid/88|*": {}
      "infra/web/80|*": {}
      "infra/web/81|*": {}
      "infra/web/82|*": {}
      "infra/web/83|*": {}
      "infra/web/84|*": {}
      "infra/web/85|*": {}
      "infra/web/87|*": {}
    TypedExtensionConfig:
      "layout:infra/invalid/88": "single"
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
      "layout:infra/web/82": "single"
      "layout:infra/web/83": "single"
      "layout:infra/web/84": "single"
      "layout:infra/web/85": "single"
      "layout:infra/web/87": "single"
