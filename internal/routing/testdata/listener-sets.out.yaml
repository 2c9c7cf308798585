---
statuses:
  Gateway/infra/web:
    addresses:
      - "IPAddress 127.0.0.1"
    attachedListenerSets: 3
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
      https:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
          - "OverlappingTLSConfig=True OverlappingHostnames: hostnames overlap with those of a listener of another object"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "https, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/https|*; Secret infra/cert"
  GatewayClass/coxswain:
    conditions:
      - "Accepted=True"
      - "SupportedVersion=True"
  HTTPRoute/blue/from-elsewhere:
    parents:
      "0 to ListenerSet older":
        - "Accepted=False NotAllowedByListeners: no listener allows HTTPRoutes from namespace blue"
        - "ResolvedRefs=False BackendNotFound: Service blue/app does not exist"
      "1 to ListenerSet not-allowed":
        - "Accepted=False NoMatchingParent: ListenerSet blue/not-allowed has no listener in effect; see its status"
        - "ResolvedRefs=False BackendNotFound: Service blue/app does not exist"
  HTTPRoute/red-too/isolated:
    live:
      - "parent 0 in SharedPool: ScopedRouteConfiguration infra/web/red-too/younger/wild|*"
    parents:
      "0 to ListenerSet younger/wild":
        - "Accepted=True Accepted: the route is attached; a more specific listener on the same port receives the requests for these hostnames: older.example.com"
        - "ResolvedRefs=False BackendNotFound: Service red-too/app does not exist"
  HTTPRoute/red/to-the-gateway:
    live:
      - "parent 0 in SharedPool: Cluster red/app/80; ClusterLoadAssignment red/app/80; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/https|*"
    parents:
      "0 to web":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service red/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "1 to web/wild":
        - "Accepted=False NoMatchingParent: Gateway infra/web has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
  HTTPRoute/red/to-the-set:
    live:
      - "parent 0 in SharedPool: Cluster red/app/80; ClusterLoadAssignment red/app/80; ScopedRouteConfiguration infra/web/80|*; ScopedRouteConfiguration infra/web/red/older/https|*"
    parents:
      "0 to ListenerSet older":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service red/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
  HTTPRoute/red/to-the-sets-port:
    live:
      - "parent 0 in SharedPool: Cluster red/app/80; ClusterLoadAssignment red/app/80; ScopedRouteConfiguration infra/web/red/older/https|*"
    parents:
      "0 to ListenerSet older":
        - "Accepted=True"
        - "ResolvedRefs=True"
        - "config.aether.io/Endpoints=False NoEndpoints: Service red/app port 80 has no endpoints, so requests to it get 503: no EndpointSlice in its namespace has the label kubernetes.io/service-name=app"
      "1 to ListenerSet older/nowhere":
        - "Accepted=False NoMatchingParent: ListenerSet red/older has no listener that matches the parentRef's sectionName and port"
        - "ResolvedRefs=True"
  ListenerSet/blue/not-allowed:
    conditions:
      - "Accepted=False NotAllowed: the Gateway's allowedListeners does not allow this ListenerSet"
      - "Programmed=False NotAllowed: the Gateway's allowedListeners does not allow this ListenerSet"
    listeners: {}
  ListenerSet/red-too/younger:
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: http; the others are accepted"
      - "Programmed=Unknown"
    listeners:
      http:
        attachedRoutes: 0
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "Programmed=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      twin:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      wild:
        attachedRoutes: 1
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
          - "OverlappingTLSConfig=True OverlappingHostnames: hostnames overlap with those of 2 listeners of other objects"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "wild, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/red-too/younger/wild|*; Secret red-too/cert"
      - "twin, port 10081 in SharedPool: Listener infra/web/81; ScopedRouteConfiguration infra/web/81|*"
  ListenerSet/red/by-its-own-grant:
    conditions:
      - "Accepted=True"
      - "Programmed=Unknown"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "https, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/red/by-its-own-grant/https|*; Secret vault/for-sets"
  ListenerSet/red/by-the-gateways-grant:
    conditions:
      - "Accepted=False ListenersNotValid: no listener is valid"
      - "Programmed=False ListenersNotValid: no listener can be programmed"
    listeners:
      https:
        attachedRoutes: 0
        conditions:
          - "Accepted=True"
          - "Programmed=False Invalid: the listener or its Gateway is not valid"
          - "ResolvedRefs=False RefNotPermitted: certificateRef vault/for-gateways: no ReferenceGrant in namespace vault allows it"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
  ListenerSet/red/older:
    conditions:
      - "Accepted=True ListenersNotValid: invalid listeners: like-the-gateways, other-protocol, tcp, twin-a, twin-b; the others are accepted"
      - "Programmed=Unknown"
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
      https:
        attachedRoutes: 2
        conditions:
          - "Accepted=True"
          - "Programmed=Unknown"
          - "ResolvedRefs=True"
          - "OverlappingTLSConfig=True OverlappingHostnames: hostnames overlap with those of a listener of another object"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      like-the-gateways:
        attachedRoutes: 1
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "Programmed=False HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are already used by the Gateway or another ListenerSet"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      other-protocol:
        attachedRoutes: 2
        conditions:
          - "Accepted=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "Programmed=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      tcp:
        attachedRoutes: 0
        conditions:
          - "Accepted=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "Programmed=False ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
          - "ResolvedRefs=True"
          - "Conflicted=True ProtocolConflict: the port is already used with a different protocol by the Gateway or another ListenerSet"
        supportedKinds:
          - "TCPRoute"
      twin-a:
        attachedRoutes: 1
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-b"
          - "Programmed=False HostnameConflict: the same port and hostname are also used by listener twin-b"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-b"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
      twin-b:
        attachedRoutes: 1
        conditions:
          - "Accepted=False HostnameConflict: the same port and hostname are also used by listener twin-a"
          - "Programmed=False HostnameConflict: the same port and hostname are also used by listener twin-a"
          - "ResolvedRefs=True"
          - "Conflicted=True HostnameConflict: the same port and hostname are also used by listener twin-a"
        supportedKinds:
          - "HTTPRoute"
          - "GRPCRoute"
    live:
      - "http, port 10080 in SharedPool: Listener infra/web/80; ScopedRouteConfiguration infra/web/80|*"
      - "https, port 10443 in SharedPool: Listener infra/web/443; ScopedRouteConfiguration infra/web/red/older/https|*; Secret red/cert"
worlds:
  SharedPool:
    Cluster:
      red/app/80: "from Service/red/app"
    ClusterLoadAssignment:
      red/app/80: []
    Listener:
      infra/web/443:
        - "binds 127.0.0.1:10443"
        - "table infra/web/https|gw.example.com,infra/cert by [gw.example.com]"
        - "table infra/web/red/older/https|older.example.com,red/cert by [older.example.com], discovers its manager"
        - "table infra/web/red-too/younger/wild|*.example.com,red-too/cert by [*.example.com], discovers its manager"
        - "table infra/web/red/by-its-own-grant/https|b.vault,vault/for-sets by [b.vault], discovers its manager"
      infra/web/80:
        - "binds 127.0.0.1:10080"
        - "table infra/web/80 by [all]"
      infra/web/81:
        - "binds 127.0.0.1:10081"
        - "table infra/web/81 by [all]"
    Runtime:
      aether:
        aether.access_log.enabled.infra/web/80: 0
        aether.access_log.enabled.infra/web/81: 0
        aether.access_log.enabled.infra/web/https: 0
        aether.access_log.enabled.infra/web/red-too/younger/wild: 0
        aether.access_log.enabled.infra/web/red/by-its-own-grant/https: 0
        aether.access_log.enabled.infra/web/red/older/https: 0
        aether.access_log.success_percent.infra/web/80: 100
        aether.access_log.success_percent.infra/web/81: 100
        aether.access_log.success_percent.infra/web/https: 100
        aether.access_log.success_percent.infra/web/red-too/younger/wild: 100
        aether.access_log.success_percent.infra/web/red/by-its-own-grant/https: 100
        aether.access_log.success_percent.infra/web/red/older/https: 100
    ScopedRouteConfiguration:
      "infra/web/80|*":
        gw.example.com:
          - "red/to-the-gateway/0/0: prefix /gw -> red/app/80"
        older.example.com:
          - "red/to-the-set/0/0: prefix / -> red/app/80"
      "infra/web/81|*":
        twin.example.com: []
      "infra/web/https|*":
        "*.example.com":
          - "else 421"
        a.vault:
          - "else 421"
        b.vault:
          - "else 421"
        gw.example.com:
          - "red/to-the-gateway/0/0: prefix /gw -> red/app/80"
        older.example.com:
          - "else 421"
      "infra/web/red-too/younger/wild|*":
        "*.example.com": []
        a.vault:
          - "else 421"
        b.vault:
          - "else 421"
        gw.example.com:
          - "else 421"
        older.example.com:
          - "else 421"
        x.example.com:
          - "red-too/isolated/0/0: prefix / -> 500"
      "infra/web/red/by-its-own-grant/https|*":
        "*.example.com":
          - "else 421"
        a.vault:
          - "else 421"
        b.vault: []
        gw.example.com:
          - "else 421"
        older.example.com:
          - "else 421"
      "infra/web/red/older/https|*":
        "*.example.com":
          - "else 421"
        a.vault:
          - "else 421"
        b.vault:
          - "else 421"
        gw.example.com:
          - "else 421"
        older.example.com:
          - "red/to-the-sets-port/0/0: prefix /port -> red/app/80"
          - "red/to-the-set/0/0: prefix / -> red/app/80"
    Secret:
      infra/cert: "from Secret/infra/cert"
      red-too/cert: "from Secret/red-too/cert"
      red/cert: "from Secret/red/cert"
      vault/for-sets: "from Secret/vault/for-sets"
    TypedExtensionConfig:
      "http:infra/web/red-too/younger/wild": "from Gateway/infra/web, ListenerSet/red-too/younger"
      "http:infra/web/red/by-its-own-grant/https": "from Gateway/infra/web, ListenerSet/red/by-its-own-grant"
      "http:infra/web/red/older/https": "from Gateway/infra/web, ListenerSet/red/older"
      "layout:infra/web/80": "single"
      "layout:infra/web/81": "single"
      "layout:infra/web/red-too/younger/wild": "single"
