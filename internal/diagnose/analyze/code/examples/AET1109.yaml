apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  tls:
    backend:
      clientCertificateRef: {kind: ConfigMap, name: own}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  tls:
    backend:
      clientCertificateRef: {name: own}
  listeners:
  - {name: http, protocol: HTTP, port: 80}
