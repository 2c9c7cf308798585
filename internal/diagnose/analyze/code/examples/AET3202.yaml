apiVersion: v1
kind: Namespace
metadata:
  name: shop
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true"}
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
