apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  clients:
    trustedProxies:
      # A load balancer on this machine, and a CDN in front of it.
      cidrs: [127.0.0.1/32, 198.51.100.0/24]
