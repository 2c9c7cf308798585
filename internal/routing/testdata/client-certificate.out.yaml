---
statuses:
  BackendTLSPolicy/shop/secure:
    ancestors:
      "Gateway infra/anonymous":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "Gateway infra/broken":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "Gateway infra/granted":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "Gateway infra/known":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "Gateway infra/not-granted":
        - "Accepted=True"
        - "ResolvedRefs=True"
  Gateway/infra/anonymous:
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
      - "http, port 10080 in SharedPool: Listener infra/anonymous/80; ScopedRouteConfiguration infra/anonymous/80|*"
  Gateway/infra/broken:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False InvalidClientCertificateRef: clientCertificateRef: Secret infra/gone: does not exist"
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
      - "http, port 10082 in SharedPool: Listener infra/broken/82; ScopedRouteConfiguration infra/broken/82|*"
  Gateway/infra/granted:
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
      - "http, port 10084 in SharedPool: Listener infra/granted/84; ScopedRouteConfiguration infra/granted/84|*"
  Gateway/infra/known:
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
      - "http, port 10081 in SharedPool: Listener infra/known/81; ScopedRouteConfiguration infra/known/81|*"
  Gateway/infra/not-granted:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False RefNotPermitted: clientCertificateRef vault/client: no ReferenceGrant in namespace vault allows it"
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
      - "http, port 10083 in SharedPool: Listener infra/not-granted/83; ScopedRouteConfiguration infra/not-granted/83|*"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/shop/r:
    live:
      - "parent 0 in SharedPool: Cluster shop/plain/80; Cluster shop/secure/443; ClusterLoadAssignment shop/plain/80; ClusterLoadAssignment shop/secure/443; ScopedRouteConfiguration infra/anonymous/80|*; Secret shop/secure/backend-ca"
      - "parent 1 in SharedPool: Cluster shop/plain/80; Cluster shop/secure/443@infra/known; ClusterLoadAssignment shop/plain/80; ClusterLoadAssignment shop/secure/443@infra/known; ScopedRouteConfiguration infra/known/81|*; Secret infra/client; Secret shop/secure/backend-ca"
      - "parent 2 in SharedPool: Cluster shop/plain/80; ClusterLoadAssignment shop/plain/80; ScopedRouteConfiguration infra/broken/82|*"
      - "parent 3 in SharedPool: Cluster shop/plain/80; ClusterLoadAssignment shop/plain/80; ScopedRouteConfiguration infra/not-granted/83|*"
      - "parent 4 in SharedPool: Cluster shop/plain/80; Cluster shop/secure/443@infra/granted; ClusterLoadAssignment shop/plain/80; ClusterLoadAssignment shop/secure/443@infra/granted; ScopedRouteConfiguration infra/granted/84|*; Secret shop/secure/backend-ca; Secret vault/granted"
    parents:
      "0 to anonymous":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/secure port 443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=secure; Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
      "1 to known":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/secure port 443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=secure; Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
      "2 to broken":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidClientCertificateRef: Gateway infra/broken: clientCertificateRef: Secret infra/gone: does not exist"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
      "3 to not-granted":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: Gateway infra/not-granted: clientCertificateRef vault/client: no ReferenceGrant in namespace vault allows it"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
      "4 to granted":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/secure port 443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=secure; Service shop/plain port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=plain"
worlds:
  SharedPool:
    Cluster:
      shop/plain/80: "from Service/shop/plain"
      shop/secure/443: "from BackendTLSPolicy/shop/secure, Service/shop/secure; TLS asks for secure.example.com by http/1.1, wants DNS secure.example.com, believes shop/secure/backend-ca"
      shop/secure/443@infra/granted: "from BackendTLSPolicy/shop/secure, Gateway/infra/granted, Service/shop/secure; TLS asks for secure.example.com by http/1.1, wants DNS secure.example.com, believes shop/secure/backend-ca, shows vault/granted"
      shop/secure/443@infra/known: "from BackendTLSPolicy/shop/secure, Gateway/infra/known, Service/shop/secure; TLS asks for secure.example.com by http/1.1, wants DNS secure.example.com, believes shop/secure/backend-ca, shows infra/client"
    ClusterLoadAssignment:
      shop/plain/80: []
      shop/secure/443: []
      shop/secure/443@infra/granted: []
      shop/secure/443@infra/known: []
    Listener:
      infra/anonymous/80:
        - "binds 127.0.0.1:10080"
        - "table infra/anonymous/80 by [all]"
      infra/broken/82:
        - "binds 127.0.0.1:10082"
        - "table infra/broken/82 by [all]"
      infra/granted/84:
        - "binds 127.0.0.1:10084"
        - "table infra/granted/84 by [all]"
      infra/known/81:
        - "binds 127.0.0.1:10081"
        - "table infra/known/81 by [all]"
      infra/not-granted/83:
        - "binds 127.0.0.1:10083"
        - "table infra/not-granted/83 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/anonymous/80: 0
        aether.access_log.enabled.infra/broken/82: 0
        aether.access_log.enabled.infra/granted/84: 0
        aether.access_log.enabled.infra/known/81: 0
        aether.access_log.enabled.infra/not-granted/83: 0
        aether.access_log.success_percent.infra/anonymous/80: 100
        aether.access_log.success_percent.infra/broken/82: 100
        aether.access_log.success_percent.infra/granted/84: 100
        aether.access_log.success_percent.infra/known/81: 100
        aether.access_log.success_percent.infra/not-granted/83: 100
    ScopedRouteConfiguration:
      "infra/anonymous/80|*":
        r.example.com:
          - "shop/r/0/0: prefix /secure -> shop/secure/443"
          - "shop/r/1/0: prefix /plain -> shop/plain/80"
      "infra/broken/82|*":
        r.example.com:
          - "shop/r/0/0: prefix /secure -> 500"
          - "shop/r/1/0: prefix /plain -> shop/plain/80"
      "infra/granted/84|*":
        r.example.com:
          - "shop/r/0/0: prefix /secure -> shop/secure/443@infra/granted"
          - "shop/r/1/0: prefix /plain -> shop/plain/80"
      "infra/known/81|*":
        r.example.com:
          - "shop/r/0/0: prefix /secure -> shop/secure/443@infra/known"
          - "shop/r/1/0: prefix /plain -> shop/plain/80"
      "infra/not-granted/83|*":
        r.example.com:
          - "shop/r/0/0: prefix /secure -> 500"
          - "shop/r/1/0: prefix /plain -> shop/plain/80"
    Secret:
      infra/client: "from Secret/infra/client"
      shop/secure/backend-ca: "from BackendTLSPolicy/shop/secure, ConfigMap/shop/ca"
      vault/granted: "from Secret/vault/granted"
    TypedExtensionConfig:
      "layout:infra/anonymous/80": "single"
      "layout:infra/broken/82": "single"
      "layout:infra/granted/84": "single"
      "layout:infra/known/81": "single"
      "layout:infra/not-granted/83": "single"
