apiVersion: v1
kind: Service
metadata:
  name: old
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: old
  labels: {kubernetes.io/service-name: old}
addressType: IPv4
ports:
- port: 18081
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: new
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: new
  labels: {kubernetes.io/service-name: new}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
