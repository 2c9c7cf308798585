---
statuses:
  Gateway/infra/a:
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
      - "http, port 10080 in Gateway/infra/a: Listener infra/a/80; ScopedRouteConfiguration infra/a/80|*"
  Gateway/infra/a-b:
    addresses: []
    conditions:
      - "Accepted=True"
      - "Programmed=False Invalid: the proxy ServiceAccount name a-b-coxswain is already used by the older Gateway infra/a; rename this Gateway"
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
  Gateway/infra/own:
    addresses: []
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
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
      https:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in Gateway/infra/own: Listener infra/own/80; ScopedRouteConfiguration infra/own/80|*"
      - "https, port 10443 in Gateway/infra/own: Listener infra/own/443; ScopedRouteConfiguration infra/own/https|*; Secret infra/cert"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      http:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      https:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "https, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/https|*; Secret infra/cert"
  GatewayClass/b-coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/both:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/https|*"
      - "parent 1 in Gateway/infra/own: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/own/80|*; ScopedRouteConfiguration infra/own/https|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
      "1 to own":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/shared:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/https|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
worlds:
  Gateway/infra/a:
    Listener:
      infra/a/80:
        - "binds 127.0.0.1:10080"
        - "table infra/a/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/a/80: 0
        aether.access_log.success_percent.infra/a/80: 100
    ScopedRouteConfiguration:
      "infra/a/80|*": {}
    TypedExtensionConfig:
      "layout:infra/a/80": "single"
  Gateway/infra/own:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80: []
    Listener:
      infra/own/443:
        - "binds 127.0.0.1:10443"
        - "table infra/own/https|infra/cert by [tls]"
      infra/own/80:
        - "binds 127.0.0.1:10080"
        - "table infra/own/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/own/80: 0
        aether.access_log.enabled.infra/own/https: 0
        aether.access_log.success_percent.infra/own/80: 100
        aether.access_log.success_percent.infra/own/https: 100
    ScopedRouteConfiguration:
      "infra/own/80|*":
        "*":
          - "shop/both/0/0: prefix / -> shop/a/80"
      "infra/own/https|*":
        "*":
          - "shop/both/0/0: prefix / -> shop/a/80"
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/own/80": "single"
      "layout:infra/own/https": "single"
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80: []
    Listener:
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/https|infra/cert by [tls]"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/https: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/https: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        "*":
          - "shop/shared/0/0: prefix /shared -> shop/a/80"
          - "shop/both/0/0: prefix / -> shop/a/80"
      "infra/web/https|*":
        "*":
          - "shop/shared/0/0: prefix /shared -> shop/a/80"
          - "shop/both/0/0: prefix / -> shop/a/80"
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/https": "single"
