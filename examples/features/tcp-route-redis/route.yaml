# To try this example, start Redis instead of tools/backends:
#
#   redis-server --port 16379 --save ''
#   bin/aetherctl standalone examples/features/tcp-route-redis
#   redis-cli -p 6379 ping
apiVersion: gateway.networking.k8s.io/v1
kind: TCPRoute
metadata:
  name: redis
spec:
  parentRefs:
  - {name: edge, sectionName: redis}
  rules:
  - backendRefs: [{name: redis, port: 6379}]
