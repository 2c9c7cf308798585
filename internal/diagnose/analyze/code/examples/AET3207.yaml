apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: tcp-cache, port: 6379}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    ports: [6379]
    http: [{methods: [GET]}]
#### fixed
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports: [{name: tcp-cache, port: 6379}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    ports: [6379]
