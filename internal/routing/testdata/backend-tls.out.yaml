---
statuses:
  BackendTLSPolicy/shop/another-whole:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Conflicted: BackendTLSPolicy shop/whole has the same target and takes precedence"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/broken-a:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False NoValidCACertificate: caCertificateRef: ConfigMap shop/gone: does not exist"
        - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap shop/gone: does not exist"
  BackendTLSPolicy/shop/broken-b:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False NoValidCACertificate: caCertificateRef: ConfigMap shop/no-ca: has no entry ca.crt"
        - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap shop/no-ca: has no entry ca.crt"
  BackendTLSPolicy/shop/broken-c:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False NoValidCACertificate: caCertificateRef: ConfigMap shop/garbage: ca.crt: no PEM certificate found"
        - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap shop/garbage: ca.crt: no PEM certificate found"
  BackendTLSPolicy/shop/broken-d:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False NoValidCACertificate: caCertificateRef ca: Bucket of group \"example.com\" is not supported; use a ConfigMap or Secret"
        - "ResolvedRefs=False InvalidKind: caCertificateRef ca: Bucket of group \"example.com\" is not supported; use a ConfigMap or Secret"
  BackendTLSPolicy/shop/broken-e:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Invalid: wellKnownCACertificates example.com/ours is not supported; use System"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/broken-f:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Invalid: TLS: server name \"10.0.0.1\": must be a hostname, not an IP address or a wildcard"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/broken-g:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False NoValidCACertificate: caCertificateRef: ConfigMap shop/elsewhere: does not exist"
        - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap shop/elsewhere: does not exist"
  BackendTLSPolicy/shop/gone:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False TargetNotFound: Service shop/gone does not exist"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/many:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Invalid: more than one targetRef is not supported; create one policy per target"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/part-three:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False TargetNotFound: Service shop/parts has no port named three"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/part-two-a:
    ancestors:
      "Gateway infra/web":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap shop/gone: does not exist"
  BackendTLSPolicy/shop/part-two-b:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Conflicted: BackendTLSPolicy shop/part-two-a has the same target and takes precedence"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/parts-of-all:
    ancestors:
      "Gateway infra/web":
        - "Accepted=True"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/udp:
    ancestors:
      "Gateway infra/web":
        - "Accepted=False Invalid: Service shop/udp: TLS needs a TCP port"
        - "ResolvedRefs=True"
  BackendTLSPolicy/shop/whole:
    ancestors:
      "Gateway infra/web":
        - "Accepted=True Accepted: connections to the target use TLS as specified; the policy has no effect on non-TCP ports"
        - "ResolvedRefs=True"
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
  HTTPRoute/shop/broken:
    live:
      - "parent 0 in SharedPool: Cluster shop/broken/8; ClusterLoadAssignment shop/broken/8; ScopedRouteConfiguration infra/web/80|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=False InvalidBackendTLSPolicy: Service shop/broken port 1: BackendTLSPolicy shop/broken-a: caCertificateRef: ConfigMap shop/gone: does not exist; Service shop/broken port 2: BackendTLSPolicy shop/broken-b: caCertificateRef: ConfigMap shop/no-ca: has no entry ca.crt; Service shop/broken port 3: BackendTLSPolicy shop/broken-c: caCertificateRef: ConfigMap shop/garbage: ca.crt: no PEM certificate found; Service shop/broken port 4: BackendTLSPolicy shop/broken-d: caCertificateRef ca: Bucket of group \"example.com\" is not supported; use a ConfigMap or Secret; Service shop/broken port 5: BackendTLSPolicy shop/broken-e: wellKnownCACertificates example.com/ours is not supported; use System; Service shop/broken port 6: BackendTLSPolicy shop/broken-f: TLS: server name \"10.0.0.1\": must be a hostname, not an IP address or a wildcard; Service shop/broken port 7: BackendTLSPolicy shop/broken-g: caCertificateRef: ConfigMap shop/elsewhere: does not exist; Service shop/many port 443: BackendTLSPolicy shop/many: more than one targetRef is not supported; create one policy per target; and 2 more"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/broken port 8 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=broken"
  HTTPRoute/shop/good:
    live:
      - "parent 0 in SharedPool: Cluster shop/parts/443; Cluster shop/parts/444; Cluster shop/whole/443; Cluster shop/whole/8443; ClusterLoadAssignment shop/parts/443; ClusterLoadAssignment shop/parts/444; ClusterLoadAssignment shop/whole/443; ClusterLoadAssignment shop/whole/8443; ScopedRouteConfiguration infra/web/80|*; Secret shop/part-two-a/backend-ca; Secret shop/parts-of-all/backend-ca"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/whole port 443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=whole; Service shop/whole port 8443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=whole; Service shop/parts port 443 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=parts; Service shop/parts port 444 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=parts"
worlds:
  SharedPool:
    Cluster:
      shop/broken/8: "from Service/shop/broken"
      shop/parts/443: "from BackendTLSPolicy/shop/parts-of-all, Service/shop/parts; TLS asks for all.example.com by http/1.1, wants DNS all.example.com, believes shop/parts-of-all/backend-ca"
      shop/parts/444: "from BackendTLSPolicy/shop/part-two-a, Service/shop/parts; TLS asks for a.example.com by http/1.1, wants URI spiffe://example.com/a or DNS .pods.example.com, believes shop/part-two-a/backend-ca"
      shop/whole/443: "from BackendTLSPolicy/shop/whole, Service/shop/whole; TLS asks for whole.example.com by http/1.1, wants DNS whole.example.com, believes /trust.pem"
      shop/whole/8443: "from BackendTLSPolicy/shop/whole, Service/shop/whole; TLS asks for whole.example.com by h2, wants DNS whole.example.com, believes /trust.pem"
    ClusterLoadAssignment:
      shop/broken/8: []
      shop/parts/443: []
      shop/parts/444: []
      shop/whole/443: []
      shop/whole/8443: []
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
        broken.example.com:
          - "shop/broken/7/0: prefix /plaintext -> shop/broken/8"
          - "shop/broken/8/0: prefix /many -> 500"
          - "shop/broken/0/0: prefix /a -> 500"
          - "shop/broken/1/0: prefix /b -> 500"
          - "shop/broken/2/0: prefix /c -> 500"
          - "shop/broken/3/0: prefix /d -> 500"
          - "shop/broken/4/0: prefix /e -> 500"
          - "shop/broken/5/0: prefix /f -> 500"
          - "shop/broken/6/0: prefix /g -> 500"
        good.example.com:
          - "shop/good/0/0: prefix /https -> shop/whole/443"
          - "shop/good/2/0: prefix /one -> shop/parts/443"
          - "shop/good/3/0: prefix /two -> shop/parts/444"
          - "shop/good/1/0: prefix /h2 -> shop/whole/8443"
    Secret:
      shop/part-two-a/backend-ca: "from BackendTLSPolicy/shop/part-two-a, ConfigMap/shop/ca, Secret/shop/ca"
      shop/parts-of-all/backend-ca: "from BackendTLSPolicy/shop/parts-of-all, ConfigMap/shop/ca"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
