# In standalone mode, selectors have no effect, so each Service needs an EndpointSlice. These backends
# use local ports 18081 and 18082. See docs/quickstart/standalone.md to start them.
apiVersion: v1
kind: Service
metadata:
  name: shop-v1
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: shop-v1-1
  labels: {kubernetes.io/service-name: shop-v1}
addressType: IPv4
ports:
- port: 18081
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: v1
kind: Service
metadata:
  name: shop-v2
spec:
  ports:
  - port: 80
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: shop-v2-1
  labels: {kubernetes.io/service-name: shop-v2}
addressType: IPv4
ports:
- port: 18082
endpoints:
- addresses: [127.0.0.1]
