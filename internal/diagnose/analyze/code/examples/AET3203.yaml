apiVersion: v1
kind: Namespace
metadata:
  name: web
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow:
  - from: [{namespace: web}]
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: web
  labels: {aether.io/managed: "true"}
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow:
  - from: [{namespace: web}]
