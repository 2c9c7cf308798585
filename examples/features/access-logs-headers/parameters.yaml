apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  accessLogs:
    requestHeaders: [X-Tenant, Referer, X-Caller]
    responseHeaders: [Location]
