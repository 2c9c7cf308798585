apiVersion: v1
kind: Namespace
metadata:
  name: web
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: cart, namespace: web}
spec:
  parentRefs: [{group: "", kind: Service, name: cart, namespace: shop}]
  rules:
  - backendRefs: [{name: cart, namespace: shop, port: 80}]
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: web
  labels: {aether.io/managed: "true"}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: cart, namespace: web}
spec:
  parentRefs: [{group: "", kind: Service, name: cart, namespace: shop}]
  rules:
  - backendRefs: [{name: cart, namespace: shop, port: 80}]
