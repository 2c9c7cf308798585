---
statuses:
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
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/blog:
    live:
      - "parent 0 in SharedPool: Cluster shop/blog/80; ClusterLoadAssignment shop/blog/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/blog port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=blog"
  HTTPRoute/shop/cart:
    live:
      - "parent 0 in SharedPool: Cluster shop/cart-v2/80; Cluster shop/cart/80; ClusterLoadAssignment shop/cart-v2/80; ClusterLoadAssignment shop/cart/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/cart-v2 port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=cart-v2"
worlds:
  SharedPool:
    Cluster:
      shop/blog/80: "from Service/shop/blog"
      shop/cart-v2/80: "from Service/shop/cart-v2"
      shop/cart/80: "from Service/shop/cart"
    ClusterLoadAssignment:
      shop/blog/80: []
      shop/cart-v2/80: []
      shop/cart/80:
        - "10.0.0.1 port 8080"
        - "10.0.0.2 port 8080"
    Listener:
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.success_percent.infra/web/80: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        blog.example.com:
          - "shop/blog/0/0: prefix / -> shop/blog/80"
        shop.example.com:
          - "shop/cart/0/0: prefix /cart -> shop/cart-v2/80*1 shop/cart/80*9"
          - "shop/cart/1/0: prefix /, x-canary=1 -> shop/cart-v2/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
