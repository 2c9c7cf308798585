---
statuses:
  Gateway/shop/web:
    addresses:
      - "IPAddress 127.0.0.1"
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
    live:
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
  GatewayClass/aether:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/both:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration shop/web/80|*"
      - "parent 1 in Mesh: RoutedPort shop/cart/8080; ScopedRouteConfiguration mesh/10.96.0.1:8080"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False UnsupportedProtocol: Service shop/v2 port 80: appProtocol example.com/odd is not supported; use http, https or kubernetes.io/h2c"
      "1 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/shop/mesh:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/8080; ScopedRouteConfiguration mesh/10.96.0.1:8080"
    parents:
      "0 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/v3 does not exist; Service shop/external is of type ExternalName, which the mesh does not support; Service shop/v1 has no TCP port 81"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/idle port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=idle, and none has been generated from its selector"
worlds:
  Mesh:
    RoutedPort:
      shop/cart/8080:
        - "shop/copy/80"
        - "shop/idle/80"
        - "shop/v1/80"
        - "shop/v2/80"
    ScopedRouteConfiguration:
      "mesh/10.96.0.1:8080":
        - "shop/mesh/3/0: prefix /external -> 500"
        - "shop/mesh/1/0: prefix /mirror -> shop/v1/80, mirrored to aether-mirror shop/copy/80, within 2s"
        - "shop/mesh/0/0: prefix /split -> shop/v1/80*70 shop/v2/80*30"
        - "shop/mesh/5/0: prefix /moved -> redirect FOUND ://example.org:8080"
        - "shop/both/0/0: prefix /both -> shop/v2/80"
        - "shop/mesh/2/0: prefix /idle -> shop/idle/80"
        - "shop/mesh/4/0: prefix /port -> 500"
        - "shop/cart/8080|*|404: prefix  -> 404"
  SharedPool:
    Listener:
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.success_percent.shop/web/80: 100
    ScopedRouteConfiguration:
      "shop/web/80|*":
        "*":
          - "shop/both/0/0: prefix /both -> 500"
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
