---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 2
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      443:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      main:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "main, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/main|*; Secret infra/one"
      - "443, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/infra/by-port:
    live:
      - "parent 0 in SharedPool: Cluster infra/app/80; ClusterLoadAssignment infra/app/80; ScopedRouteConfiguration infra/web/infra/web/main|*"
    parents:
      "0 to ListenerSet web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service infra/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "1 to web/main":
        - "Accepted=False NoMatchingParent: Gateway infra/web has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
      "2 to ListenerSet another":
        - "Accepted=False NoMatchingParent: ListenerSet infra/another has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
  HTTPRoute/infra/to-both:
    live:
      - "parent 0 in SharedPool: Cluster infra/app/80; ClusterLoadAssignment infra/app/80; ScopedRouteConfiguration infra/web/main|*"
      - "parent 1 in SharedPool: Cluster infra/app/80; ClusterLoadAssignment infra/app/80; ScopedRouteConfiguration infra/web/infra/web/main|*"
    parents:
      "0 to web/main":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service infra/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "1 to ListenerSet web/main":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service infra/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
  HTTPRoute/infra/to-the-gateway:
    live:
      - "parent 0 in SharedPool: Cluster infra/app/80; ClusterLoadAssignment infra/app/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True Accepted: the route is attached; a more specific listener on the same port receives the requests for these hostnames: b.example.com"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service infra/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
  ListenerSet/infra/another:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      main:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "main, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/infra/another/main|*; Secret infra/one"
  ListenerSet/infra/web:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      443:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      main:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "main, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/infra/web/main|*; Secret infra/two"
      - "443, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
worlds:
  SharedPool:
    Cluster:
      infra/app/80: "from Service/infra/app"
    ClusterLoadAssignment:
      infra/app/80: []
    Listener:
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/main|a.example.com,infra/one by [a.example.com]"
        - "table infra/web/infra/web/main|b.example.com,infra/two by [b.example.com], discovers its manager"
        - "table infra/web/infra/another/main|c.example.com,infra/one by [c.example.com], discovers its manager"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/infra/another/main: 0
        aether.access_log.enabled.infra/web/infra/web/main: 0
        aether.access_log.enabled.infra/web/main: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/infra/another/main: 100
        aether.access_log.success_percent.infra/web/infra/web/main: 100
        aether.access_log.success_percent.infra/web/main: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        "*.example.com": []
        b.example.com: []
        x.example.com:
          - "infra/to-the-gateway/0/0: prefix / -> infra/app/80"
      "infra/web/infra/another/main|*":
        a.example.com:
          - "else 421"
        b.example.com:
          - "else 421"
        c.example.com: []
      "infra/web/infra/web/main|*":
        a.example.com:
          - "else 421"
        b.example.com:
          - "infra/by-port/0/0: prefix /port -> infra/app/80"
          - "infra/to-both/0/0: prefix / -> infra/app/80"
        c.example.com:
          - "else 421"
      "infra/web/main|*":
        a.example.com:
          - "infra/to-both/0/0: prefix / -> infra/app/80"
        b.example.com:
          - "else 421"
        c.example.com:
          - "else 421"
    Secret:
      infra/one: "from Secret/infra/one"
      infra/two: "from Secret/infra/two"
    TypedExtensionConfig:
      "http:infra/web/infra/another/main": "from Gateway/infra/web, ListenerSet/infra/another"
      "http:infra/web/infra/web/main": "from Gateway/infra/web, ListenerSet/infra/web"
      "layout:infra/web/80": "single"
