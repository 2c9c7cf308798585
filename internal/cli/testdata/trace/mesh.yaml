{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: web, labels: {aether.io/managed: "true"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: vault, labels: {aether.io/managed: "true", aether.io/default-access: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: blog, labels: {aether.io/managed: "true", aether.io/default-access: audit}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: legacy}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: front, namespace: web}
spec:
  template:
    metadata: {labels: {app: front}}
    spec: {serviceAccountName: front, containers: [{name: app}]}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate, namespace: web}
spec:
  template:
    metadata: {labels: {app: migrate}}
    spec: {serviceAccountName: front, containers: [{name: app}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart, namespace: shop}
spec:
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: app, ports: [{name: web, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: cart-debug, namespace: shop, labels: {app: cart, aether.io/managed: "false"}}
spec: {containers: [{name: app, ports: [{name: web, containerPort: 8080}]}]}
---
apiVersion: v1
kind: Pod
metadata: {name: db-0, namespace: shop, labels: {app: db}}
spec: {containers: [{name: app}]}
status: {podIP: 10.244.0.7}
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec: {clusterIP: 10.96.0.5, selector: {app: cart}, ports: [{name: http, port: 80, targetPort: web}]}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: shop}
spec: {selector: {app: api}, ports: [{name: http, port: 80, targetPort: 9000}]}
---
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec: {clusterIP: None, selector: {app: db}, ports: [{name: tcp, port: 5432}]}
---
apiVersion: v1
kind: Service
metadata: {name: typo, namespace: shop}
spec: {selector: {app: typo}, ports: [{name: http, port: 80}]}
---
apiVersion: v1
kind: Service
metadata: {name: pay, namespace: web}
spec: {type: ExternalName, externalName: pay.example.com}
---
{apiVersion: v1, kind: Service, metadata: {name: keys, namespace: vault}, spec: {selector: {app: keys}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: posts, namespace: blog}, spec: {selector: {app: posts}, ports: [{port: 80}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge, namespace: shop}
spec: {gatewayClassName: coxswain, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: api, namespace: shop}
spec:
  parentRefs: [{group: "", kind: Service, name: api}, {name: edge}]
  rules:
  - matches: [{path: {value: /v1}}]
    filters: [{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /items}}}]
    backendRefs: [{name: cart, port: 80, weight: 3}, {name: api, port: 80}]
  - matches: [{path: {value: /gone}}]
    backendRefs: [{name: cart, port: 81}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: own, namespace: blog}
spec:
  parentRefs: [{group: "", kind: Service, name: api, namespace: shop}]
  rules: [{backendRefs: [{name: posts, port: 80}]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web, serviceAccount: front}]
    ports: [8080]
    http: [{methods: [GET], paths: [/items/*]}, {methods: [POST], paths: [/orders]}]
  - action: Deny
    ports: [8080]
    http: [{methods: [GET], paths: [/items/secret]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: api, namespace: shop}
spec:
  podSelector: {matchLabels: {app: api}}
  mode: Audit
  rules: [{action: Allow, from: [{namespace: blog}]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: db, namespace: shop}
spec:
  podSelector: {matchLabels: {app: db}}
  allow:
  - from: [{namespace: web}]
    ports: [5432]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: typo, namespace: shop}
spec:
  podSelector: {matchLabels: {app: typo}}
  mode: audit
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: front, namespace: web}
spec:
  podSelector: {matchLabels: {app: front}}
  allow:
  - hostnames: ["*.example.com"]
    ports: [443]
  - cidrs: [192.0.2.0/24]
    ports: [5432]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: migrate, namespace: web}
spec:
  podSelector: {matchLabels: {app: migrate}}
  mode: Audit
---
apiVersion: v1
kind: Pod
metadata: {name: agent, namespace: aether-system}
spec: {hostNetwork: true, containers: [{name: agent}]}
status: {podIP: 10.0.0.2}
