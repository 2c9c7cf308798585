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
        attachedRoutes: 1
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
  HTTPRoute/shop/app:
    live:
      - "parent 0 in SharedPool: Cluster every-name/app/80; Cluster many/app/80; Cluster right/app/80; Cluster right/third/80; Cluster shop/app/80; ClusterLoadAssignment every-name/app/80; ClusterLoadAssignment many/app/80; ClusterLoadAssignment right/app/80; ClusterLoadAssignment right/third/80; ClusterLoadAssignment shop/app/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef right/other: no ReferenceGrant in namespace right allows references from HTTPRoutes in namespace shop; backendRef kind-of-from/app: no ReferenceGrant in namespace kind-of-from allows references from HTTPRoutes in namespace shop; backendRef group-of-from/app: no ReferenceGrant in namespace group-of-from allows references from HTTPRoutes in namespace shop; backendRef namespace-of-from/app: no ReferenceGrant in namespace namespace-of-from allows references from HTTPRoutes in namespace shop; backendRef kind-of-to/app: no ReferenceGrant in namespace kind-of-to allows references from HTTPRoutes in namespace shop; backendRef group-of-to/app: no ReferenceGrant in namespace group-of-to allows references from HTTPRoutes in namespace shop; backendRef wrong-place/app: no ReferenceGrant in namespace wrong-place allows references from HTTPRoutes in namespace shop"
        - "config.aether.io/Endpoints=False NoEndpoints: Service right/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app; Service right/third port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=third; Service many/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app; Service every-name/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app; Service shop/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
worlds:
  SharedPool:
    Cluster:
      every-name/app/80: "from Service/every-name/app"
      many/app/80: "from Service/many/app"
      right/app/80: "from Service/right/app"
      right/third/80: "from Service/right/third"
      shop/app/80: "from Service/shop/app"
    ClusterLoadAssignment:
      every-name/app/80: []
      many/app/80: []
      right/app/80: []
      right/third/80: []
      shop/app/80: []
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
        "*":
          - "shop/app/2/0: prefix /other-name-by-another-grant -> right/third/80"
          - "shop/app/8/0: prefix /in-the-wrong-place -> 500"
          - "shop/app/5/0: prefix /namespace-of-from -> 500"
          - "shop/app/4/0: prefix /group-of-from -> 500"
          - "shop/app/3/0: prefix /kind-of-from -> 500"
          - "shop/app/9/0: prefix /last-of-many -> many/app/80"
          - "shop/app/7/0: prefix /group-of-to -> 500"
          - "shop/app/1/0: prefix /other-name -> 500"
          - "shop/app/6/0: prefix /kind-of-to -> 500"
          - "shop/app/10/0: prefix /every-name -> every-name/app/80"
          - "shop/app/11/0: prefix /mirrored -> right/app/80"
          - "shop/app/12/0: prefix /its-own -> shop/app/80"
          - "shop/app/0/0: prefix /right -> right/app/80"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
