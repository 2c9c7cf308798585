apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - name: http
    protocol: HTTP
    port: 80
    allowedRoutes: {kinds: [{kind: TCPRoute}]}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners:
  - name: http
    protocol: HTTP
    port: 80
    allowedRoutes: {kinds: [{kind: HTTPRoute}]}
