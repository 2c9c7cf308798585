---
statuses:
  GRPCRoute/batch/cart:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/80; ScopedRouteConfiguration mesh/10.96.0.1:80"
    parents:
      "0 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/broken/cart:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/80; ScopedRouteConfiguration mesh/10.96.0.1:80"
    parents:
      "0 to Service cart":
        - "Accepted=False UnsupportedValue: no rule can be served: rule 0 (match 0: route broken/cart/0/0: path: regex \"/(\": error parsing regexp: missing closing ): `/(`): invalid matches are ignored, so their requests go to the next matching rule or get 404"
        - "ResolvedRefs=True"
  HTTPRoute/legacy/old:
    live:
      - "parent 0 in Mesh: RoutedPort legacy/old/80; ScopedRouteConfiguration mesh/10.96.0.4:80"
    parents:
      "0 to Service old":
        - "Accepted=True"
        - "ResolvedRefs=True"
      "1 to Service cart":
        - "Accepted=False NamespaceNotManaged: the route applies only to callers in namespace legacy, which is not in the mesh; label that namespace aether.io/managed=true, or move the route to namespace shop to apply it to all callers"
        - "ResolvedRefs=True"
  HTTPRoute/shop/cart:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/80; ScopedRouteConfiguration mesh/10.96.0.1:80"
    parents:
      "0 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=True"
  HTTPRoute/web/captures:
    parents:
      "0 to Service plain":
        - "Accepted=False PortNotHTTP: Service shop/plain has no port 5432 that declares HTTP; set appProtocol: http on the Service port, or start its name with http or grpc"
        - "ResolvedRefs=True"
      "1 to Service manual":
        - "Accepted=False ServiceNotMeshed: Service shop/manual has no selector, so only routes in its namespace can attach to it; move the route to namespace shop to apply it to all callers"
        - "ResolvedRefs=True"
      "2 to Service old":
        - "Accepted=False ServiceNotMeshed: Service legacy/old is in a namespace that is not in the mesh, so only routes in that namespace can attach to it; label that namespace aether.io/managed=true, or move the route to namespace legacy to apply it to all callers"
        - "ResolvedRefs=True"
  HTTPRoute/web/cart:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/80; ScopedRouteConfiguration mesh/10.96.0.1:80"
      - "parent 1 in Mesh: RoutedPort shop/plain/80; ScopedRouteConfiguration mesh/10.96.0.2:80"
    parents:
      "0 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef legacy/old: no ReferenceGrant in namespace legacy allows references from HTTPRoutes in namespace web"
      "1 to Service plain":
        - "Accepted=True"
        - "ResolvedRefs=False RefNotPermitted: backendRef legacy/old: no ReferenceGrant in namespace legacy allows references from HTTPRoutes in namespace web"
  HTTPRoute/web/moved:
    live:
      - "parent 0 in Mesh: RoutedPort shop/cart/80; ScopedRouteConfiguration mesh/10.96.0.1:80"
    parents:
      "0 to Service cart":
        - "Accepted=True"
        - "ResolvedRefs=True"
worlds:
  Mesh:
    RoutedPort:
      legacy/old/80:
        - "legacy/old/80"
      shop/cart/80:
        - "shop/cart/80"
        - "web/cache/80"
      shop/plain/80:
        - "shop/cart/80"
        - "shop/plain/80"
        - "web/cache/80"
    ScopedRouteConfiguration:
      "mesh/10.96.0.1:80":
        - "web/moved/0/0/port: prefix /a/moved, :authority=.*:[0-9]+, aether.namespace is web -> redirect MOVED_PERMANENTLY ://:80"
        - "web/moved/0/0: prefix /a/moved, aether.namespace is web -> redirect MOVED_PERMANENTLY ://:0"
        - "web/cart/0/0: prefix /a, aether.namespace is web -> shop/cart/80"
        - "web/cart/1/0: prefix /b, aether.namespace is web -> web/cache/80"
        - "web/cart/2/0: prefix /c, aether.namespace is web -> 500"
        - "shop/cart/80|web|404: prefix , aether.namespace is web -> 404"
        - "shop/cart/80|broken|404: prefix , aether.namespace is broken -> 404"
        - "grpc:batch/cart/0/0: prefix /, aether.namespace is batch -> shop/cart/80"
        - "shop/cart/80|batch|404: prefix , aether.namespace is batch -> 404"
        - "shop/cart/0/0: prefix / -> shop/cart/80"
        - "shop/cart/80|*|404: prefix  -> 404"
      "mesh/10.96.0.2:80":
        - "web/cart/0/0: prefix /a, aether.namespace is web -> shop/cart/80"
        - "web/cart/1/0: prefix /b, aether.namespace is web -> web/cache/80"
        - "web/cart/2/0: prefix /c, aether.namespace is web -> 500"
        - "shop/plain/80|web|404: prefix , aether.namespace is web -> 404"
        - "default: prefix  -> shop/plain/80"
        - "default: CONNECT -> shop/plain/80"
      "mesh/10.96.0.4:80":
        - "legacy/old/0/0: prefix / -> legacy/old/80"
        - "legacy/old/80|*|404: prefix  -> 404"
  SharedPool:
    Runtime:
      aether: {}
