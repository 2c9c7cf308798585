---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: missing, kind, not-granted; accepted: http, default, default-too, fallback, none, granted, one-of-two"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: missing, kind, not-granted, one-of-two"
      - "InsecureFrontendValidationMode=True ConfigurationChanged: clients are accepted even without a valid certificate"
    listeners:
      default:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      default-too:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      fallback:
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
      http:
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
          - "Accepted=False NoValidCACertificate: no caCertificateRef is valid, so client certificates cannot be verified"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCACertificateKind: caCertificateRef infra/ca: Service of group \"\" is not supported; use a ConfigMap"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      missing:
        attachedRoutes: 0
        conditions:
          - "Accepted=False NoValidCACertificate: no caCertificateRef is valid, so client certificates cannot be verified"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap infra/nowhere: does not exist"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      none:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      not-granted:
        attachedRoutes: 0
        conditions:
          - "Accepted=False NoValidCACertificate: no caCertificateRef is valid, so client certificates cannot be verified"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False RefNotPermitted: caCertificateRef vault/ca: no ReferenceGrant in namespace vault allows it"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      one-of-two:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidCACertificateRef: caCertificateRef: ConfigMap infra/garbage: ca.crt: no PEM certificate found"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "default, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/default|*; Secret infra/cert; Secret infra/web/443/clients"
      - "default-too, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/default-too|*; Secret infra/cert; Secret infra/web/443/clients"
      - "fallback, port 11443 in SharedPool: Listener infra/web/1443; ScopedRouteConfiguration infra/web/fallback|*; Secret infra/cert; Secret infra/web/1443/clients"
      - "none, port 12443 in SharedPool: Listener infra/web/2443; ScopedRouteConfiguration infra/web/none|*; Secret infra/cert"
      - "granted, port 16443 in SharedPool: Listener infra/web/6443; ScopedRouteConfiguration infra/web/granted|*; Secret infra/cert; Secret infra/web/6443/clients"
      - "one-of-two, port 17443 in SharedPool: Listener infra/web/7443; ScopedRouteConfiguration infra/web/one-of-two|*; Secret infra/cert; Secret infra/web/7443/clients"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/web/1443:
        - "binds 127.0.0.1:11443"
        - "table infra/web/fallback|infra/cert by [tls], clients by infra/web/1443/clients, required false, ACCEPT_UNTRUSTED"
      infra/web/2443:
        - "binds 127.0.0.1:12443"
        - "table infra/web/none|infra/cert by [tls]"
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/default|a.example.com,infra/cert by [a.example.com], clients by infra/web/443/clients, required true"
        - "table infra/web/default-too|b.example.com,infra/cert by [b.example.com], clients by infra/web/443/clients, required true"
      infra/web/6443:
        - "binds 127.0.0.1:16443"
        - "table infra/web/granted|infra/cert by [tls], clients by infra/web/6443/clients, required true"
      infra/web/7443:
        - "binds 127.0.0.1:17443"
        - "table infra/web/one-of-two|infra/cert by [tls], clients by infra/web/7443/clients, required true"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/default: 0
        aether.access_log.enabled.infra/web/default-too: 0
        aether.access_log.enabled.infra/web/fallback: 0
        aether.access_log.enabled.infra/web/granted: 0
        aether.access_log.enabled.infra/web/none: 0
        aether.access_log.enabled.infra/web/one-of-two: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/default: 100
        aether.access_log.success_percent.infra/web/default-too: 100
        aether.access_log.success_percent.infra/web/fallback: 100
        aether.access_log.success_percent.infra/web/granted: 100
        aether.access_log.success_percent.infra/web/none: 100
        aether.access_log.success_percent.infra/web/one-of-two: 100
    ScopedRouteConfiguration:
      "infra/web/80|*": {}
      "infra/web/default-too|*":
        a.example.com:
          - "else 421"
        b.example.com: []
      "infra/web/default|*":
        a.example.com: []
        b.example.com:
          - "else 421"
      "infra/web/fallback|*": {}
      "infra/web/granted|*": {}
      "infra/web/none|*": {}
      "infra/web/one-of-two|*": {}
    Secret:
      infra/cert: "from Secret/infra/cert"
      infra/web/1443/clients: "from ConfigMap/infra/both, Gateway/infra/web"
      infra/web/443/clients: "from ConfigMap/infra/ca, Gateway/infra/web"
      infra/web/6443/clients: "from ConfigMap/vault/granted, Gateway/infra/web"
      infra/web/7443/clients: "from ConfigMap/infra/ca, Gateway/infra/web"
    TypedExtensionConfig:
      "layout:infra/web/80": "single"
      "layout:infra/web/fallback": "single"
      "layout:infra/web/granted": "single"
      "layout:infra/web/none": "single"
      "layout:infra/web/one-of-two": "single"
