---
statuses:
  Gateway/infra/at-another-address:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: sctp; accepted: none; accepted ListenerSets: 1"
      - "Programmed=False AddressNotUsable: address 192.0.2.1 is not published by this installation; correct or remove spec.addresses"
      - "ResolvedRefs=True"
    listeners:
      sctp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedProtocol: protocol example.com/sctp is not supported"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds: []
  Gateway/infra/bad-as-its-set:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: sctp; accepted: none"
      - "Programmed=False Invalid: no listener can be programmed"
      - "ResolvedRefs=True"
    listeners:
      sctp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedProtocol: protocol example.com/sctp is not supported"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds: []
  Gateway/infra/oldest:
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
      - "http, port 10080 in SharedPool: Listener infra/oldest/80; ScopedRouteConfiguration infra/oldest/80|*"
  Gateway/infra/unresolved:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: https"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret infra/nowhere: does not exist"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "shop/of-unresolved/http, port 10083 in SharedPool: Listener infra/unresolved/83; ScopedRouteConfiguration infra/unresolved/83|*"
  Gateway/infra/unsupported:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: sctp; accepted: none; accepted ListenerSets: 1"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      sctp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False UnsupportedProtocol: protocol example.com/sctp is not supported"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=True"
        supportedKinds: []
    live:
      - "shop/of-unsupported/http, port 10081 in SharedPool: Listener infra/unsupported/81; ScopedRouteConfiguration infra/unsupported/81|*"
  Gateway/infra/without-its-port:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 1
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: http; accepted: none; accepted ListenerSets: 1"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False PortUnavailable: port 10080 is already in use by Gateway infra/oldest; choose a different port"
          - "Programmed=False PortUnavailable: port 10080 is already in use by Gateway infra/oldest; choose a different port"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "shop/of-without-its-port/http, port 10082 in SharedPool: Listener infra/without-its-port/82; ScopedRouteConfiguration infra/without-its-port/82|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/app:
    live:
      - "parent 0 in SharedPool: Cluster shop/app/80; ClusterLoadAssignment shop/app/80; ScopedRouteConfiguration infra/unsupported/81|*"
      - "parent 1 in SharedPool: Cluster shop/app/80; ClusterLoadAssignment shop/app/80; ScopedRouteConfiguration infra/without-its-port/82|*"
      - "parent 2 in SharedPool: Cluster shop/app/80; ClusterLoadAssignment shop/app/80; ScopedRouteConfiguration infra/unresolved/83|*"
    parents:
      "0 to ListenerSet of-unsupported":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "1 to ListenerSet of-without-its-port":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "2 to ListenerSet of-unresolved":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
  ListenerSet/shop/of-another-address:
    conditions:
      - "Accepted=True"
      - "Programmed=False ParentNotProgrammed: the Gateway is not programmed"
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
  ListenerSet/shop/of-bad:
    conditions:
      - "Accepted=False ListenersNotValid: no listener is valid"
      - "Programmed=False ListenersNotValid: no listener can be programmed"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret shop/nowhere: does not exist"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  ListenerSet/shop/of-unresolved:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      http:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10083 in SharedPool: Listener infra/unresolved/83; ScopedRouteConfiguration infra/unresolved/83|*"
  ListenerSet/shop/of-unsupported:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      http:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10081 in SharedPool: Listener infra/unsupported/81; ScopedRouteConfiguration infra/unsupported/81|*"
  ListenerSet/shop/of-without-its-port:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      http:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10082 in SharedPool: Listener infra/without-its-port/82; ScopedRouteConfiguration infra/without-its-port/82|*"
worlds:
  SharedPool:
    Cluster:
      shop/app/80: "from Service/shop/app"
    ClusterLoadAssignment:
      shop/app/80: []
    Listener:
      infra/oldest/80:
        - "binds 127.0.0.1:10080"
        - "table infra/oldest/80 by [all]"
      infra/unresolved/83:
        - "binds 127.0.0.1:10083"
        - "table infra/unresolved/83 by [all]"
      infra/unsupported/81:
        - "binds 127.0.0.1:10081"
        - "table infra/unsupported/81 by [all]"
      infra/without-its-port/82:
        - "binds 127.0.0.1:10082"
        - "table infra/without-its-port/82 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/oldest/80: 0
        aether.access_log.enabled.infra/unresolved/83: 0
        aether.access_log.enabled.infra/unsupported/81: 0
        aether.access_log.enabled.infra/without-its-port/82: 0
        aether.access_log.success_percent.infra/oldest/80: 100
        aether.access_log.success_percent.infra/unresolved/83: 100
        aether.access_log.success_percent.infra/unsupported/81: 100
        aether.access_log.success_percent.infra/without-its-port/82: 100
    ScopedRouteConfiguration:
      "infra/oldest/80|*": {}
      "infra/unresolved/83|*":
        "*":
          - "shop/app/0/0: prefix / -> shop/app/80"
      "infra/unsupported/81|*":
        "*":
          - "shop/app/0/0: prefix / -> shop/app/80"
      "infra/without-its-port/82|*":
        "*":
          - "shop/app/0/0: prefix / -> shop/app/80"
    TypedExtensionConfig:
      "layout:infra/oldest/80": "single"
      "layout:infra/unresolved/83": "single"
      "layout:infra/unsupported/81": "single"
      "layout:infra/without-its-port/82": "single"
