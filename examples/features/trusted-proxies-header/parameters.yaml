apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  clients:
    trustedProxies:
      cidrs: [127.0.0.1/32]
      addressHeader: CF-Connecting-IP
