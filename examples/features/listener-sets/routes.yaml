apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  - backendRefs: [{name: shop, port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: team
  namespace: team
spec:
  parentRefs:
  # Routes attach to a ListenerSet in the same way as to a Gateway.
  - {group: gateway.networking.k8s.io, kind: ListenerSet, name: more}
  hostnames:
  - team.example.com
  rules:
  - backendRefs: [{name: team, port: 80}]
