apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  name: uninvited
  namespace: team
spec:
  parentRef: {name: web, namespace: default}
  listeners:
  - {name: team, protocol: HTTP, port: 8081}
---
# This ListenerSet is allowed, but the Gateway's listener with the same port and hostname wins.
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata:
  name: conflicting
spec:
  parentRef: {name: web}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
