# Namespace selectors that are missing, empty, invalid or true without labels, and namespaces without a Namespace object.
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: coxswain}
spec: {controllerName: config.aether.io/gateway-controller}
---
apiVersion: v1
kind: Namespace
metadata: {name: labelled, labels: {team: red, tier: front}}
---
apiVersion: v1
kind: Namespace
metadata: {name: bare}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: web, creationTimestamp: "2026-01-01T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  listeners:
  - {name: no-selector, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector}}}
  - {name: empty, port: 81, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {}}}}
  - {name: not-blue, port: 82, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchExpressions: [{key: team, operator: NotIn, values: [blue]}]}}}}
  - {name: without-team, port: 83, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchExpressions: [{key: team, operator: DoesNotExist}]}}}}
  - {name: both, port: 84, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {team: red}, matchExpressions: [{key: tier, operator: In, values: [back]}]}}}}
  - {name: by-name, port: 85, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchLabels: {kubernetes.io/metadata.name: referred-to}}}}}
  - {name: invalid, port: 86, protocol: HTTP, allowedRoutes: {namespaces: {from: Selector, selector: {matchExpressions: [{key: team, operator: In}]}}}}
  - {name: ignored, port: 87, protocol: HTTP, allowedRoutes: {namespaces: {from: Same, selector: {matchExpressions: [{key: team, operator: Sideways}]}}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {namespace: infra, name: invalid, creationTimestamp: "2026-01-02T00:00:00Z"}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: Selector, selector: {matchExpressions: [{key: team, operator: Sideways}]}}}
  listeners: [{name: http, port: 88, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {namespace: labelled, name: not-selected, creationTimestamp: "2026-01-03T00:00:00Z"}
spec: {parentRef: {name: invalid, namespace: infra}, listeners: [{name: http, port: 89, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: labelled, name: app, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRefs:
  - {name: web, namespace: infra, sectionName: no-selector}
  - {name: web, namespace: infra, sectionName: empty}
  - {name: web, namespace: infra, sectionName: not-blue}
  - {name: web, namespace: infra, sectionName: without-team}
  - {name: web, namespace: infra, sectionName: both}
  - {name: web, namespace: infra, sectionName: by-name}
  - {name: web, namespace: infra, sectionName: invalid}
  - {name: web, namespace: infra, sectionName: ignored}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: bare, name: app, creationTimestamp: "2026-01-03T00:00:00Z"}
spec:
  parentRefs:
  - {name: web, namespace: infra, sectionName: no-selector}
  - {name: web, namespace: infra, sectionName: empty}
  - {name: web, namespace: infra, sectionName: not-blue}
  - {name: web, namespace: infra, sectionName: without-team}
  - {name: web, namespace: infra, sectionName: both}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: referred-to, name: app, creationTimestamp: "2026-01-03T00:00:00Z"}
spec: {parentRefs: [{name: web, namespace: infra}]}
