---
statuses:
  Gateway/infra/clients:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: a; accepted: b"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: a"
    listeners:
      a:
        attachedRoutes: 0
        conditions:
          - "Accepted=False NoValidCACertificate: no caCertificateRef is valid, so client certificates cannot be verified"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap infra/ca: does not exist"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      b:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "b, port 18080 in SharedPool: Listener infra/clients/8080; ScopedRouteConfiguration infra/clients/8080|*"
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      a:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
          - "OverlappingTLSConfig=True OverlappingHostnames: hostnames overlap with those of listener c"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      b:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      c:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
          - "OverlappingTLSConfig=True OverlappingHostnames: hostnames overlap with those of listener a"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "a, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/a|*; Secret infra/cert"
      - "b, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/b|*; Secret infra/cert"
      - "c, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/c|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/clients/8080:
        - "binds 127.0.0.1:18080"
        - "table infra/clients/8080 by [all]"
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/a|foo.example.com,infra/cert by [foo.example.com]"
        - "table infra/web/b|foo.example.org,infra/cert by [foo.example.org]"
        - "table infra/web/c|*.example.com,infra/cert by [*.example.com]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/clients/8080: 0
        aether.access_log.enabled.infra/web/a: 0
        aether.access_log.enabled.infra/web/b: 0
        aether.access_log.enabled.infra/web/c: 0
        aether.access_log.success_percent.infra/clients/8080: 100
        aether.access_log.success_percent.infra/web/a: 100
        aether.access_log.success_percent.infra/web/b: 100
        aether.access_log.success_percent.infra/web/c: 100
    ScopedRouteConfiguration:
      "infra/clients/8080|*": {}
      "infra/web/a|*":
        "*.example.com":
          - "else 421"
        foo.example.com: []
        foo.example.org:
          - "else 421"
      "infra/web/b|*":
        "*.example.com":
          - "else 421"
        foo.example.com:
          - "else 421"
        foo.example.org: []
      "infra/web/c|*":
        "*.example.com": []
        foo.example.com:
          - "else 421"
        foo.example.org:
          - "else 421"
    Secret:
      infra/cert: "from Secret/infra/cert"
    TypedExtensionConfig:
      "layout:infra/clients/8080": "single"
      "layout:infra/web/c": "single"
