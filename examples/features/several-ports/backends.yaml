apiVersion: v1
kind: Service
metadata:
  name: shop
spec:
  ports:
  - {name: http, port: 80, targetPort: web}
  - {name: admin, port: 9000, targetPort: admin}
---
# An EndpointSlice can list some or all of the Service's ports.
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: shop
  labels: {kubernetes.io/service-name: shop}
addressType: IPv4
ports:
- {name: http, port: 18081}
endpoints:
- addresses: [127.0.0.1]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: shop-admin
  labels: {kubernetes.io/service-name: shop}
addressType: IPv4
ports:
- {name: admin, port: 18082}
endpoints:
- addresses: [127.0.0.1]
