apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec:
  ports: [{port: 5432}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, namespace: shop, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 5432}]
endpoints: [{addresses: [203.0.113.7]}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: default, namespace: shop}
spec:
  podSelector: {}
#### fixed
apiVersion: v1
kind: Service
metadata: {name: db, namespace: shop}
spec:
  ports: [{port: 5432}]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: db, namespace: shop, labels: {kubernetes.io/service-name: db}}
addressType: IPv4
ports: [{port: 5432}]
endpoints: [{addresses: [203.0.113.7]}]
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: default, namespace: shop}
spec:
  podSelector: {}
  checkServiceEndpoints: true
