apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: no-admin, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Deny
    ports: [8080]
    http: [{paths: [/admin/*]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow:
  - from: [{namespace: web}]
#### fixed
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: no-admin, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Deny
    ports: [8080]
    http: [{paths: [/admin/*]}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
