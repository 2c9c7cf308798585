apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    ports: [8080]
    http: [{methods: [GET]}]
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: web, port: 8080}]
#### fixed
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    ports: [8080]
    http: [{methods: [GET]}]
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: web, appProtocol: http, port: 8080}]
