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
  HTTPRoute/shop/combined:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "PartiallyInvalid=True IncompatibleFilters: Dropped Rule redirected (RequestRedirect and backendRefs cannot be combined), mirrored (RequestRedirect and RequestMirror cannot be combined), a-backend-redirects-what-the-rule-rewrites (backendRef 0: RequestRedirect and URLRewrite cannot be combined), twice (filter CORS may be specified only once), exact (rewrite: a prefix replacement requires a PathPrefix match), status (redirect: status 304: must be 301, 302, 303, 307 or 308), scheme (redirect: scheme \"ftp\": must be http or https), path-type (filter RequestRedirect: path type ReplaceSuffix is unknown or its value is missing), set-and-removed (response header: x: is listed more than once), empty (filter URLRewrite: the type is unknown or its settings are missing), of-a-backend (backendRef 0: filter Unheard: the type is unknown or its settings are missing): requests for valid matches get 500"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/partly:
    live:
      - "parent 0 in SharedPool: Cluster shop/a/80; ClusterLoadAssignment shop/a/80; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "PartiallyInvalid=True UnsupportedValue: Dropped Rule 1 (request header: content-length: cannot be modified), 2 (match 0: route shop/partly/2/0: path: regex \"/(\": error parsing regexp: missing closing ): `/(`), 3 (match 0: route shop/partly/3/0: method: CONNECT tunnels are not supported), 4 (backoff \"soon\" is not a valid duration), 5 (session: cookie \"a; Domain=example.com\": character ';' is not allowed in an HTTP token), 6 (filter ExternalAuth: the type is in the Gateway API's experimental channel, and Aether does not support it): requests for valid matches get 500; invalid matches are ignored, so their requests go to the next matching rule or get 404"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/a port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=a"
  HTTPRoute/shop/wholly:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=False IncompatibleFilters: no rule can be served: rule 0 (RequestRedirect and URLRewrite cannot be combined), 1 (match 0: path type Glob is unknown): requests for valid matches get 500; invalid matches are ignored, so their requests go to the next matching rule or get 404"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/a/80: "from Service/shop/a"
    ClusterLoadAssignment:
      shop/a/80: []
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
        combined.example.com:
          - "shop/combined/exact/1: exact /b -> 500"
          - "shop/combined/fine/0: prefix /ok -> shop/a/80"
          - "shop/combined/exact/0: prefix /a -> 500"
          - "shop/combined/redirected/0: prefix / -> 500"
          - "shop/combined/mirrored/0: prefix / -> 500"
          - "shop/combined/a-backend-redirects-what-the-rule-rewrites/0: prefix / -> 500"
          - "shop/combined/twice/0: prefix / -> 500"
          - "shop/combined/status/0: prefix / -> 500"
          - "shop/combined/scheme/0: prefix / -> 500"
          - "shop/combined/path-type/0: prefix / -> 500"
          - "shop/combined/set-and-removed/0: prefix / -> 500"
          - "shop/combined/empty/0: prefix / -> 500"
          - "shop/combined/of-a-backend/0: prefix / -> 500"
        partly.example.com:
          - "shop/partly/1/0: prefix /filter -> 500"
          - "shop/partly/2/1: prefix /beside -> 500"
          - "shop/partly/3/1: prefix /tunnel -> 500"
          - "shop/partly/5/0: prefix /sticky -> 500"
          - "shop/partly/4/0: prefix /again -> 500"
          - "shop/partly/6/0: prefix /auth -> 500"
          - "shop/partly/0/0: prefix /ok -> shop/a/80"
        wholly.example.com:
          - "shop/wholly/0/0: prefix /both -> 500"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
