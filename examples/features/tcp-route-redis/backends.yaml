apiVersion: v1
kind: Service
metadata:
  name: redis
spec:
  ports:
  - port: 6379
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: redis
  labels: {kubernetes.io/service-name: redis}
addressType: IPv4
ports:
- port: 16379
endpoints:
- addresses: [127.0.0.1]
