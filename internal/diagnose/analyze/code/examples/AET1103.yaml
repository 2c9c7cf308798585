apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  addresses: [{type: Hostname, value: shop.example.com}]
  listeners:
  - {name: http, protocol: HTTP, port: 80}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  addresses: [{type: IPAddress, value: 192.0.2.7}]
  listeners:
  - {name: http, protocol: HTTP, port: 80}
