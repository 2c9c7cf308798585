# A ReferenceGrant in the target's namespace must match by group, kind, namespace and name. Any matching entry suffices.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: shop, name: app, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  parentRefs: [{name: web, namespace: infra}]
  rules:
  - {matches: [{path: {value: /right}}], backendRefs: [{name: app, namespace: right, port: 80}]}
  - {matches: [{path: {value: /other-name}}], backendRefs: [{name: other, namespace: right, port: 80}]}
  - {matches: [{path: {value: /other-name-by-another-grant}}], backendRefs: [{name: third, namespace: right, port: 80}]}
  - {matches: [{path: {value: /kind-of-from}}], backendRefs: [{name: app, namespace: kind-of-from, port: 80}]}
  - {matches: [{path: {value: /group-of-from}}], backendRefs: [{name: app, namespace: group-of-from, port: 80}]}
  - {matches: [{path: {value: /namespace-of-from}}], backendRefs: [{name: app, namespace: namespace-of-from, port: 80}]}
  - {matches: [{path: {value: /kind-of-to}}], backendRefs: [{name: app, namespace: kind-of-to, port: 80}]}
  - {matches: [{path: {value: /group-of-to}}], backendRefs: [{name: app, namespace: group-of-to, port: 80}]}
  - {matches: [{path: {value: /in-the-wrong-place}}], backendRefs: [{name: app, namespace: wrong-place, port: 80}]}
  - {matches: [{path: {value: /last-of-many}}], backendRefs: [{name: app, namespace: many, port: 80}]}
  - {matches: [{path: {value: /every-name}}], backendRefs: [{name: app, namespace: every-name, port: 80}]}
  - {matches: [{path: {value: /mirrored}}], filters: [{type: RequestMirror, requestMirror: {backendRef: {name: other, namespace: right, port: 80}}}], backendRefs: [{name: app, namespace: right, port: 80}]}
  - {matches: [{path: {value: /its-own}}], backendRefs: [{name: app, namespace: shop, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: shop, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: right, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: right, name: right}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: app}]
---
apiVersion: v1
kind: Service
metadata: {namespace: kind-of-from, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: kind-of-from, name: kind-of-from}
spec:
  from: [{group: gateway.networking.k8s.io, kind: GRPCRoute, namespace: shop}]
  to: [{group: "", kind: Service}]
---
apiVersion: v1
kind: Service
metadata: {namespace: group-of-from, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: group-of-from, name: group-of-from}
spec:
  from: [{group: "", kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service}]
---
apiVersion: v1
kind: Service
metadata: {namespace: namespace-of-from, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: namespace-of-from, name: namespace-of-from}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: infra}]
  to: [{group: "", kind: Service}]
---
apiVersion: v1
kind: Service
metadata: {namespace: kind-of-to, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: kind-of-to, name: kind-of-to}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Secret, name: app}]
---
apiVersion: v1
kind: Service
metadata: {namespace: group-of-to, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: group-of-to, name: group-of-to}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: core, kind: Service, name: app}]
---
apiVersion: v1
kind: Service
metadata: {namespace: wrong-place, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: shop, name: wrong-place}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service}]
---
apiVersion: v1
kind: Service
metadata: {namespace: many, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: many, name: many}
spec:
  from: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: infra}, {group: example.com, kind: HTTPRoute, namespace: shop}, {group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Secret}, {group: "", kind: Service, name: other}, {group: "", kind: Service, name: app}]
---
apiVersion: v1
kind: Service
metadata: {namespace: every-name, name: app}
spec: {ports: [{port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: every-name, name: every-name}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: ""}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ReferenceGrant
metadata: {namespace: right, name: for-the-third}
spec:
  from: [{group: gateway.networking.k8s.io, kind: HTTPRoute, namespace: shop}]
  to: [{group: "", kind: Service, name: third}]
---
apiVersion: v1
kind: Service
metadata: {namespace: right, name: other}
spec: {ports: [{port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {namespace: right, name: third}
spec: {ports: [{port: 80}]}
