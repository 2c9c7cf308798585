apiVersion: v1
kind: Service
metadata:
  name: cart
  namespace: shop
  annotations: {prometheus.io/scrape: "true"}
spec:
  selector: {app: cart}
  ports: [{port: 9090}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules: [{action: Allow, from: [{namespace: web}]}]
#### fixed
apiVersion: v1
kind: Service
metadata:
  name: cart
  namespace: shop
  annotations: {prometheus.io/scrape: "true"}
spec:
  selector: {app: cart}
  ports: [{port: 9090}]
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules: [{action: Allow, from: [{namespace: web}]}]
  plaintextPorts: [{port: 9090}]
