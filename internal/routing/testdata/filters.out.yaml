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
        attachedRoutes: 5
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
      other:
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
      - "other, port 18080 in SharedPool: Listener infra/web/8080; ScopedRouteConfiguration infra/web/8080|*"
      - "https, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/https|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/extension:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; Cluster shop/b/80; ClusterLoadAssignment shop/a/80; ClusterLoadAssignment shop/b/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidKind: extensionRef x: Auth of group \"example.com\" is not a supported filter"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a; Service shop/b port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=b"
  HTTPRoute/shop/good:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; Cluster shop/a/80+pauses; Cluster shop/b/80; Cluster shop/spy/80; ClusterLoadAssignment shop/a/80; ClusterLoadAssignment shop/a/80+pauses; ClusterLoadAssignment shop/b/80; ClusterLoadAssignment shop/spy/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a; Service shop/spy port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=spy; Service shop/b port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=b"
  HTTPRoute/shop/mirror-forbidden:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef vault/spy: no ReferenceGrant in namespace vault allows references from HTTPRoutes in namespace shop"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/mirror-missing:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web/http":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/nobody does not exist"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/moved:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/8080|*; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/https|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
      shop/a/80+pauses: "from Service/shop/a"
      shop/b/80: "from Service/shop/b"
      shop/spy/80: "from Service/shop/spy"
    ClusterLoadAssignment:
      shop/a/80: []
      shop/a/80+pauses: []
      shop/b/80: []
      shop/spy/80: []
    Listener:
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/https|infra/cert by [tls]"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/8080:
        - "binds 127.0.0.1:18080"
        - "table infra/web/8080 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/8080: 0
        aether.access_log.enabled.infra/web/https: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/8080: 100
        aether.access_log.success_percent.infra/web/https: 100
    ScopedRouteConfiguration:
      "infra/web/8080|*":
        "*.moved.example.com":
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://:8080"
          - "shop/moved/https/0/port: prefix /https, :authority=.*:[0-9]+ -> redirect MOVED_PERMANENTLY https://:443"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
        moved.example.com:
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://:8080"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://moved.example.com:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
      "infra/web/80|*":
        "*.moved.example.com":
          - "shop/moved/nothing/0/port: prefix /nothing, :authority=.*:[0-9]+ -> redirect FOUND ://:80"
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://:0"
          - "shop/moved/https/0/port: prefix /https, :authority=.*:[0-9]+ -> redirect MOVED_PERMANENTLY https://:443"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
        extension.example.com:
          - "shop/extension/2/0/0: prefix /share, below 750000 -> shop/a/80"
          - "shop/extension/2/0/1: prefix /share -> 500"
          - "shop/extension/1/0: prefix /rule -> 500"
          - "shop/extension/0/0: prefix /ok -> shop/a/80"
        good.example.com:
          - "shop/good/backends/0: prefix /backends -> shop/a/80*3 [x-set=1] shop/b/80*1"
          - "shop/good/headers/0: prefix /headers -> shop/a/80 [x-set=1 x-add=2 -x-gone] [x-set=3], host a.example:81"
          - "shop/good/rewrite/0: prefix /rewrite -> shop/a/80, host other.example.com, path /v2"
          - "shop/good/mirrors/0: prefix /mirrors -> shop/a/80, mirrored to shop/spy/80, mirrored to shop/b/80 below 420000, mirrored to shop/b/80 below 333333, mirrored to shop/b/80 below 1"
          - "shop/good/apart/0/0: prefix /apart, below 750000 -> shop/a/80, host a.example.com"
          - "shop/good/apart/0/1: prefix /apart -> shop/b/80, mirrored to shop/spy/80"
          - "shop/good/cors/0/preflight-refused: prefix /cors, :method=OPTIONS, access-control-request-method=PUT, origin=, origin!=(?i)https://[a-z0-9._-]+\\.example\\.com(:443)? -> 403 [vary=Origin]"
          - "shop/good/cors/0/preflight: prefix /cors, :method=OPTIONS, access-control-request-method=PUT, origin= -> 200 [access-control-allow-origin=%REQ(ORIGIN)% access-control-allow-methods=PUT access-control-max-age=5 vary=Origin]"
          - "shop/good/cors/0: prefix /cors, :method=PUT -> shop/a/80 [vary=Origin -access-control-allow-credentials -access-control-allow-headers -access-control-allow-methods -access-control-allow-origin -access-control-expose-headers -access-control-max-age], CORS"
          - "shop/good/6/0: prefix /10 -> shop/a/80+pauses, within 1h30m0s"
          - "shop/good/7/0: prefix /11 -> shop/a/80, within 500ms"
          - "shop/good/8/0: prefix /12 -> shop/a/80, within 2s"
          - "shop/good/9/0: prefix /13 -> shop/a/80+pauses, within 399996h0m0s"
        mirror-forbidden.example.com:
          - "shop/mirror-forbidden/0/0: prefix / -> shop/a/80"
        mirror-missing.example.com:
          - "shop/mirror-missing/0/0: prefix / -> shop/a/80"
        moved.example.com:
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://moved.example.com:0"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://moved.example.com:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
      "infra/web/https|*":
        "*.moved.example.com":
          - "shop/moved/nothing/0/port: prefix /nothing, :authority=.*:[0-9]+ -> redirect FOUND ://:443"
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://:0"
          - "shop/moved/https/0/port: prefix /https, :authority=.*:[0-9]+ -> redirect MOVED_PERMANENTLY https://:443"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
        moved.example.com:
          - "shop/moved/nothing/0: prefix /nothing -> redirect FOUND ://moved.example.com:0"
          - "shop/moved/https/0: prefix /https -> redirect MOVED_PERMANENTLY https://moved.example.com:0"
          - "shop/moved/port/0: prefix /port -> redirect FOUND ://other.example.com:8080/new"
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/8080": "single"
      "layout:infra/web/https": "single"
