apiVersion: v1
kind: Service
metadata:
  name: stable
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: stable
  labels: {kubernetes.io/service-name: stable}
addressType: IPv4
ports:
- port: 18081
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: canary
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: canary
  labels: {kubernetes.io/service-name: canary}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
