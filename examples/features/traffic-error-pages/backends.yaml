apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: shop
  labels: {kubernetes.io/service-name: shop}
addressType: IPv4
ports:
- port: 18081
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: down
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: down
  labels: {kubernetes.io/service-name: down}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: pages
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: pages
  labels: {kubernetes.io/service-name: pages}
addressType: IPv4
ports:
- port: 18083
endpoints:
- addresses: [127.0.0.1]
