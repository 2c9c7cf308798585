---
statuses:
  Gateway/infra/inherits:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=False ListenersNotValid: invalid listeners: https; accepted: none"
      - "Programmed=False Invalid: no listener can be programmed"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: https"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=False NoValidCACertificate: a.example.com is not served, because none of its caCertificateRefs in the GatewayParameters is valid"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False RefNotPermitted: GatewayParameters clients.tls.clientCertificates: hostname a.example.com: caCertificateRef system/ca: no ReferenceGrant in namespace system allows it"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  Gateway/infra/own:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=False ListenersNotResolved: listeners with unresolved references: https"
      - "config.aether.io/Effective=False ClientCertificatesUnused: GatewayParameters clients.tls.clientCertificates: hostname c.example.net: no listener terminates TLS for it; correct the hostname or the listeners"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=False InvalidCACertificateRef: GatewayParameters clients.tls.clientCertificates: hostname b.example.com: caCertificateRef: Secret infra/missing: does not exist; b.example.com is not served, because none of its caCertificateRefs in the GatewayParameters is valid"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "https, port 10443 in SharedPool: Listener infra/own/443; ScopedRouteConfiguration infra/own/https|*; Secret infra/cert; Secret infra/own/443/clients/a.example.com"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
worlds:
  SharedPool:
    Listener:
      infra/own/443:
        - "binds 127.0.0.1:10443"
        - "table infra/own/https|*.example.com,infra/cert by [*.example.com]"
        - "table infra/own/https|*.example.com,infra/cert|clients|a.example.com by [a.example.com], clients by infra/own/443/clients/a.example.com, required true"
    Runtime:
      aether:
        aether.access_log.enabled.infra/own/https: 0
        aether.access_log.success_percent.infra/own/https: 100
    ScopedRouteConfiguration:
      "infra/own/https|*":
        "*.example.com": []
    Secret:
      infra/cert: "from Secret/infra/cert"
      infra/own/443/clients/a.example.com: "from ConfigMap/infra/ca, Gateway/infra/own"
    TypedExtensionConfig:
      "layout:infra/own/https": "single"
