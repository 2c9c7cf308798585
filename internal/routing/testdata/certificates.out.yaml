---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: one-missing, mismatch, opaque, kind, not-granted, no-tls"
    listeners:
      every-name:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      good:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      granted:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      kind:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef infra/cert: ConfigMap of group \"\" is not supported; use a Secret"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      mismatch:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret infra/mismatch: certificate and key: tls: private key does not match public key"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      no-tls:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: a listener that terminates TLS requires tls.certificateRefs"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      not-granted:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False RefNotPermitted: certificateRef vault/other: no ReferenceGrant in namespace vault allows it"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      one-missing:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret infra/nowhere: does not exist; the other certificates are served"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      opaque:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCertificateRef: certificateRef: Secret infra/opaque: is not of type kubernetes.io/tls"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      two:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "good, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/good|*; Secret infra/cert"
      - "two, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/two|*; Secret infra/cert; Secret infra/other"
      - "one-missing, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/one-missing|*; Secret infra/cert"
      - "granted, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/granted|*; Secret vault/cert"
      - "every-name, port 18443 in SharedPool: Listener infra/web/8443; ScopedRouteConfiguration infra/web/every-name|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/good|a.example.com,infra/cert by [a.example.com]"
        - "table infra/web/two|b.example.com,infra/cert by [b.example.com]"
        - "table infra/web/one-missing|c.example.com,infra/cert by [c.example.com]"
        - "table infra/web/granted|g.example.com,vault/cert by [g.example.com]"
      infra/web/8443:
        - "binds 127.0.0.1:18443"
        - "table infra/web/every-name|infra/cert by [tls]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/every-name: 0
        aether.access_log.enabled.infra/web/good: 0
        aether.access_log.enabled.infra/web/granted: 0
        aether.access_log.enabled.infra/web/one-missing: 0
        aether.access_log.enabled.infra/web/two: 0
        aether.access_log.success_percent.infra/web/every-name: 100
        aether.access_log.success_percent.infra/web/good: 100
        aether.access_log.success_percent.infra/web/granted: 100
        aether.access_log.success_percent.infra/web/one-missing: 100
        aether.access_log.success_percent.infra/web/two: 100
    ScopedRouteConfiguration:
      "infra/web/every-name|*": {}
      "infra/web/good|*":
        a.example.com: []
        b.example.com:
          - "else 421"
        c.example.com:
          - "else 421"
        d.example.com:
          - "else 421"
        e.example.com:
          - "else 421"
        f.example.com:
          - "else 421"
        g.example.com:
          - "else 421"
        h.example.com:
          - "else 421"
        i.example.com:
          - "else 421"
      "infra/web/granted|*":
        a.example.com:
          - "else 421"
        b.example.com:
          - "else 421"
        c.example.com:
          - "else 421"
        d.example.com:
          - "else 421"
        e.example.com:
          - "else 421"
        f.example.com:
          - "else 421"
        g.example.com: []
        h.example.com:
          - "else 421"
        i.example.com:
          - "else 421"
      "infra/web/one-missing|*":
        a.example.com:
          - "else 421"
        b.example.com:
          - "else 421"
        c.example.com: []
        d.example.com:
          - "else 421"
        e.example.com:
          - "else 421"
        f.example.com:
          - "else 421"
        g.example.com:
          - "else 421"
        h.example.com:
          - "else 421"
        i.example.com:
          - "else 421"
      "infra/web/two|*":
        a.example.com:
          - "else 421"
        b.example.com: []
        c.example.com:
          - "else 421"
        d.example.com:
          - "else 421"
        e.example.com:
          - "else 421"
        f.example.com:
          - "else 421"
        g.example.com:
          - "else 421"
        h.example.com:
          - "else 421"
        i.example.com:
          - "else 421"
    Secret:
      infra/cert: "from Secret/infra/cert"
      infra/other: "from Secret/infra/other"
      vault/cert: "from Secret/vault/cert"
    TypedExtensionConfig:
      "layout:infra/web/every-name": "single"
