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
  name: dead
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: dead
  labels: {kubernetes.io/service-name: dead}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
---
# This Service has no endpoints.
apiVersion: v1
kind: Service
metadata:
  name: empty
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: empty
  labels: {kubernetes.io/service-name: empty}
addressType: IPv4
ports:
- port: 18083
endpoints: []
---
apiVersion: v1
kind: Service
metadata:
  name: none
spec:
  ports:
  - port: 80
---
# Its only endpoint is not ready.
apiVersion: v1
kind: Service
metadata:
  name: unready
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: unready
  labels: {kubernetes.io/service-name: unready}
addressType: IPv4
ports:
- port: 18084
endpoints:
- addresses: [127.0.0.1]
  conditions: {ready: false}
---
# One of the two endpoints is ready. A Service's EndpointSlices are merged.
apiVersion: v1
kind: Service
metadata:
  name: half
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: half-ready
  labels: {kubernetes.io/service-name: half}
addressType: IPv4
ports:
- port: 18085
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: half-unready
  labels: {kubernetes.io/service-name: half}
addressType: IPv4
ports:
- port: 18086
endpoints:
- addresses: [127.0.0.1]
  conditions: {ready: false}
