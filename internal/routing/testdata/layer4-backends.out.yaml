---
statuses:
  Gateway/shop/edge:
    addresses:
      - "IPAddress 127.0.0.1"
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
      - "ResolvedRefs=True"
    listeners:
      granted:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
      rules:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
      tcp:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
      udp:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "UDPRoute"
      zero:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "TCPRoute"
    live:
      - "tcp, port 10053 in SharedPool: Listener shop/edge/53"
      - "udp, port 0 in SharedPool: Cluster shop/edge/53/udp; ClusterLoadAssignment shop/edge/53/udp; Listener shop/edge/53/udp"
      - "zero, port 10054 in SharedPool: Listener shop/edge/54"
      - "rules, port 10055 in SharedPool: Listener shop/edge/55"
      - "granted, port 0 in SharedPool: Cluster shop/edge/56/udp; ClusterLoadAssignment shop/edge/56/udp; Listener shop/edge/56/udp"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  TCPRoute/shop/newer:
    parents:
      "0 to edge/tcp":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Effective=False Shadowed: spec.parentRefs: another route takes precedence for listener tcp (served by TCPRoute/shop/weights); to split the traffic, use one route with weighted backendRefs"
  TCPRoute/shop/two-rules:
    live:
      - "parent 0 in SharedPool: Cluster shop/dns/53/tcp; TypedExtensionConfig shop/edge/55|TCPRoute/shop/two-rules; ClusterLoadAssignment shop/dns/53/tcp; Listener shop/edge/55"
    parents:
      "0 to edge/rules":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Effective=False Shadowed: spec.rules[1]: only the first rule receives traffic; move all backendRefs into it"
  TCPRoute/shop/weights:
    live:
      - "parent 0 in SharedPool: Cluster shop/dns/53/tcp; Cluster shop/empty/53/tcp; TypedExtensionConfig shop/edge/53|TCPRoute/shop/weights; ClusterLoadAssignment shop/dns/53/tcp; ClusterLoadAssignment shop/empty/53/tcp; Listener shop/edge/53"
    parents:
      "0 to edge/tcp":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef other/far: no ReferenceGrant in namespace other allows references from TCPRoutes in namespace shop"
        - "config.aether.io/Endpoints=False NoEndpoints: Service shop/empty port 53 has no endpoints, so its share of the traffic is rejected: no EndpointSlice in its namespace has the label kubernetes.io/service-name=empty"
  TCPRoute/shop/zero:
    live:
      - "parent 0 in SharedPool: Cluster shop/dns/53/tcp; TypedExtensionConfig shop/edge/54|TCPRoute/shop/zero; ClusterLoadAssignment shop/dns/53/tcp; Listener shop/edge/54"
    parents:
      "0 to edge/zero":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoWeight: no backend has a weight above 0, so all traffic is rejected"
  UDPRoute/shop/granted:
    live:
      - "parent 0 in SharedPool: Cluster shop/edge/56/udp; ClusterLoadAssignment shop/edge/56/udp; Listener shop/edge/56/udp"
    parents:
      "0 to edge":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Effective=False Shadowed: spec.parentRefs: another route takes precedence for listener udp (served by UDPRoute/shop/weights); to split the traffic, use one route with weighted backendRefs"
  UDPRoute/shop/weights:
    live:
      - "parent 0 in SharedPool: Cluster shop/edge/53/udp; ClusterLoadAssignment shop/edge/53/udp; Listener shop/edge/53/udp"
    parents:
      "0 to edge/udp":
        - "Accepted=True"
        - "ResolvedRefs=False BackendNotFound: Service shop/empty has no UDP port 53"
worlds:
  SharedPool:
    Cluster:
      shop/dns/53/tcp: "from Service/shop/dns"
      shop/edge/53/udp: "from Gateway/shop/edge"
      shop/edge/56/udp: "from Gateway/shop/edge"
      shop/empty/53/tcp: "from Service/shop/empty"
    ClusterLoadAssignment:
      shop/dns/53/tcp:
        - "10.0.0.1 port 1053"
        - "10.0.0.2 port 1053"
      shop/edge/53/udp:
        - "10.0.0.1 port 2053, weight 4194304"
        - "10.0.0.2 port 2053, weight 4194304"
        - "10.0.1.1 port 53, weight 4194304"
        - "127.0.0.1 port 0, weight 4194304"
      shop/edge/56/udp:
        - "10.0.1.1 port 53, weight 16777216"
      shop/empty/53/tcp: []
    Listener:
      shop/edge/53:
        - "binds 127.0.0.1:10053"
        - "table shop/edge/53|* by [all], forwards to shop/edge/53|TCPRoute/shop/weights"
      shop/edge/53/udp:
        - "binds 127.0.0.1:10053"
      shop/edge/54:
        - "binds 127.0.0.1:10054"
        - "table shop/edge/54|* by [all], forwards to shop/edge/54|TCPRoute/shop/zero"
      shop/edge/55:
        - "binds 127.0.0.1:10055"
        - "table shop/edge/55|* by [all], forwards to shop/edge/55|TCPRoute/shop/two-rules"
      shop/edge/56/udp:
        - "binds 127.0.0.1:10056"
    Runtime:
      aether:
        aether.access_log.enabled.shop/edge/53: 0
        aether.access_log.enabled.shop/edge/53/udp: 0
        aether.access_log.enabled.shop/edge/54: 0
        aether.access_log.enabled.shop/edge/55: 0
        aether.access_log.enabled.shop/edge/56/udp: 0
        aether.access_log.success_percent.shop/edge/53: 100
        aether.access_log.success_percent.shop/edge/53/udp: 100
        aether.access_log.success_percent.shop/edge/54: 100
        aether.access_log.success_percent.shop/edge/55: 100
        aether.access_log.success_percent.shop/edge/56/udp: 100
    TypedExtensionConfig:
      "shop/edge/53|TCPRoute/shop/weights":
        - "shop/dns/53/tcp*5"
        - "shop/empty/53/tcp*2"
        - "aether-invalid-backend*1"
      "shop/edge/54|TCPRoute/shop/zero":
        - "aether-invalid-backend*1"
      "shop/edge/55|TCPRoute/shop/two-rules":
        - "shop/dns/53/tcp*1"
