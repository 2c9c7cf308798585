apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true"}
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports:
  - {name: http, port: 80, targetPort: 18001}
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true"}
---
apiVersion: v1
kind: Service
metadata: {name: cart, namespace: shop}
spec:
  selector: {app: cart}
  ports:
  - {name: http, port: 80, targetPort: 8080}
