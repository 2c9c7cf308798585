apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: web
spec:
  gatewayClassName: coxswain
  listeners:
  # By default, only routes in the same namespace can attach.
  - {name: same, protocol: HTTP, port: 8080}
  - name: all
    protocol: HTTP
    port: 8081
    allowedRoutes:
      namespaces: {from: All}
  - name: selected
    protocol: HTTP
    port: 8082
    allowedRoutes:
      namespaces:
        from: Selector
        selector: {matchLabels: {exposed: "yes"}}
      kinds:
      - {kind: HTTPRoute}
