---
statuses:
  BackendTLSPolicy/shop/db:
    ancestors:
      "Gateway shop/edge":
        - "Accepted=True"
        - "ResolvedRefs=True"
  Gateway/shop/edge:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      end:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TLSRoute"
      pass:
        attachedRoutes: 4
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TLSRoute"
    live:
      - "pass, port 10443 in SharedPool: Listener shop/edge/443"
      - "end, port 10443 in SharedPool: Listener shop/edge/443; Secret shop/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  TCPRoute/shop/wrong-kind:
    parents:
      "0 to edge/pass":
        - "Accepted=False NotAllowedByListeners: no selected listener accepts TCPRoutes; check the protocol and allowedRoutes.kinds, and use a TLSRoute on a TLS listener"
        - "ResolvedRefs=True"
  TLSRoute/other/shadowed:
    parents:
      "0 to edge/pass":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef shop/db: no ReferenceGrant in namespace shop allows references from TLSRoutes in namespace other"
        - "config.aether.io/Effective=False Shadowed: spec.parentRefs: another route takes precedence for b.example.com on listener pass (served by a route in another namespace); to split the traffic, use one route with weighted backendRefs"
  TLSRoute/shop/both-modes:
    live:
      - "parent 0 in SharedPool: Cluster shop/db/5432/tcp; Cluster shop/db/5432/tls; TypedExtensionConfig shop/edge/end|TLSRoute/shop/both-modes; TypedExtensionConfig shop/edge/pass|TLSRoute/shop/both-modes; ClusterLoadAssignment shop/db/5432/tcp; ClusterLoadAssignment shop/db/5432/tls; Listener shop/edge/443"
    parents:
      "0 to edge":
        - "Accepted=True"
        - "ResolvedRefs=True"
  TLSRoute/shop/no-common-host:
    parents:
      "0 to edge/pass":
        - "Accepted=False NoMatchingListenerHostname: none of the route's hostnames matches a listener hostname"
        - "ResolvedRefs=True"
  TLSRoute/shop/partly-shadowed:
    live:
      - "parent 0 in SharedPool: Cluster shop/db/5432/tcp; TypedExtensionConfig shop/edge/pass|TLSRoute/shop/partly-shadowed; ClusterLoadAssignment shop/db/5432/tcp; Listener shop/edge/443"
    parents:
      "0 to edge/pass":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Effective=False Shadowed: spec.parentRefs: another route takes precedence for a.example.com on listener pass (served by TLSRoute/shop/both-modes); to split the traffic, use one route with weighted backendRefs"
  TLSRoute/shop/wildcard:
    live:
      - "parent 0 in SharedPool: Cluster shop/db/5432/tcp; TypedExtensionConfig shop/edge/pass|TLSRoute/shop/wildcard; ClusterLoadAssignment shop/db/5432/tcp; Listener shop/edge/443"
    parents:
      "0 to edge/pass":
        - "Accepted=True"
        - "ResolvedRefs=True"
worlds:
  SharedPool:
    Cluster:
      shop/db/5432/tcp: "from Service/shop/db"
      shop/db/5432/tls: "from BackendTLSPolicy/shop/db, Service/shop/db; TLS asks for db.internal by , wants DNS db.internal, believes /trust.pem"
    ClusterLoadAssignment:
      shop/db/5432/tcp:
        - "10.0.0.1 port 5432"
      shop/db/5432/tls:
        - "10.0.0.1 port 5432"
    Listener:
      shop/edge/443:
        - "binds 127.0.0.1:10443"
        - "table shop/edge/pass|*.example.com by [*.example.com], forwards to shop/edge/pass|TLSRoute/shop/wildcard"
        - "table shop/edge/pass|a.example.com by [a.example.com], forwards to shop/edge/pass|TLSRoute/shop/both-modes"
        - "table shop/edge/pass|b.example.com by [b.example.com], forwards to shop/edge/pass|TLSRoute/shop/partly-shadowed"
        - "table shop/edge/end|end.example.com by [end.example.com], decrypts for shop/edge/end|TLSRoute/shop/both-modes"
    Runtime:
      aether:
        aether.access_log.enabled.shop/edge/end: 0
        aether.access_log.enabled.shop/edge/pass: 0
        aether.access_log.success_percent.shop/edge/end: 100
        aether.access_log.success_percent.shop/edge/pass: 100
    Secret:
      shop/cert: "from Secret/shop/cert"
    TypedExtensionConfig:
      "shop/edge/end|TLSRoute/shop/both-modes":
        - "shop/db/5432/tls*1"
      "shop/edge/pass|TLSRoute/shop/both-modes":
        - "shop/db/5432/tcp*1"
      "shop/edge/pass|TLSRoute/shop/partly-shadowed":
        - "shop/db/5432/tcp*1"
      "shop/edge/pass|TLSRoute/shop/wildcard":
        - "shop/db/5432/tcp*1"
