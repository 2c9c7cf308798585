---
statuses:
  GRPCRoute/shop/app:
    live:
      - "parent 0 in SharedPool: Cluster other/for-grpc/80/h2; Cluster shop/h2c/80; Cluster shop/plain/80/h2; ClusterLoadAssignment other/for-grpc/80/h2; ClusterLoadAssignment shop/h2c/80; ClusterLoadAssignment shop/plain/80/h2; ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef other/for-http: no ReferenceGrant in namespace other allows references from GRPCRoutes in namespace shop"
        - "PartiallyInvalid=True UnsupportedValue: Dropped Rule 3 (match 0: method.service: error parsing regexp: missing closing ): `(`): requests for valid matches get UNAVAILABLE; invalid matches are ignored, so their requests go to the next matching rule or get UNIMPLEMENTED"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/plain port 80 has no endpoints, so requests to it get UNAVAILABLE: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain; Service other/for-grpc port 80 has no endpoints, so requests to it get UNAVAILABLE: no EndpointSlice in its namespace has the label kubernetes.io/service-name=for-grpc; Service shop/h2c port 80 has no endpoints, so requests to it get UNAVAILABLE: no EndpointSlice in its namespace has the label kubernetes.io/service-name=h2c"
  Gateway/shop/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      grpc:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "GRPCRoute"
      http:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener shop/web/80; ScopedRouteConfiguration shop/web/80|*"
      - "grpc, port 10081 in SharedPool: Listener shop/web/81; ScopedRouteConfiguration shop/web/81|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/app:
    live:
      - "parent 0 in SharedPool: Cluster shop/plain/80; ClusterLoadAssignment shop/plain/80; ScopedRouteConfiguration shop/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
      "1 to web/grpc":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts HTTPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      other/for-grpc/80/h2: "from Service/other/for-grpc"
      shop/h2c/80: "from Service/shop/h2c"
      shop/plain/80: "from Service/shop/plain"
      shop/plain/80/h2: "from Service/shop/plain"
    ClusterLoadAssignment:
      other/for-grpc/80/h2: []
      shop/h2c/80: []
      shop/plain/80: []
      shop/plain/80/h2: []
    Listener:
      shop/web/80:
        - "binds 127.0.0.1:10080"
        - "table shop/web/80 by [all]"
      shop/web/81:
        - "binds 127.0.0.1:10081"
        - "table shop/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.shop/web/80: 0
        aether.access_log.enabled.shop/web/81: 0
        aether.access_log.success_percent.shop/web/80: 100
        aether.access_log.success_percent.shop/web/81: 100
    ScopedRouteConfiguration:
      "shop/web/80|*":
        rpc.test:
          - "grpc:shop/app/cart/1: exact /shop.Cart/Add, version=two -> shop/h2c/80*1 [x-via=aether], mirrored to shop/plain/80/h2"
          - "grpc:shop/app/cart/0: prefix /shop.Cart -> shop/h2c/80*1 [x-via=aether], mirrored to shop/plain/80/h2"
          - "grpc:shop/app/3/1: regex /(?:(?-s:(?:)admin\\..*(?:)))/[^/]+ -> 503"
          - "grpc:shop/app/1/0/0: regex /[^/]+/Get, below 500000 -> other/for-grpc/80/h2"
          - "grpc:shop/app/1/0/1: regex /[^/]+/Get -> 503"
          - "grpc:shop/app/0/0: prefix / -> shop/plain/80/h2"
        www.test:
          - "shop/app/0/0: prefix / -> shop/plain/80"
      "shop/web/81|*": {}
    TypedExtensionConfig:
      "layout:shop/web/80": "single"
      "layout:shop/web/81": "single"
