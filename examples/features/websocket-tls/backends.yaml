apiVersion: v1
kind: Service
metadata:
  name: plain
spec:
  ports:
  - port: 80
    appProtocol: kubernetes.io/ws
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: plain
  labels: {kubernetes.io/service-name: plain}
addressType: IPv4
ports:
- port: 18081
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: safe
spec:
  ports:
  - port: 443
    appProtocol: kubernetes.io/wss
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: safe
  labels: {kubernetes.io/service-name: safe}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
---
# This Service has the same appProtocol but no BackendTLSPolicy.
apiVersion: v1
kind: Service
metadata:
  name: unsaid
spec:
  ports:
  - port: 443
    appProtocol: kubernetes.io/wss
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: unsaid
  labels: {kubernetes.io/service-name: unsaid}
addressType: IPv4
ports:
- port: 18083
endpoints:
- addresses: [127.0.0.1]
