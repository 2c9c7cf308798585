apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: aether}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: aether}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: aether}
spec: {gatewayRef: {name: web}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  listeners: [{name: http, protocol: HTTP, port: 80}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata: {name: small}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  maxRequestBodyKiB: 64
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: shop}
spec:
  ingressClassName: aether
  defaultBackend: {service: {name: pages, port: {number: 80}}}
  rules:
  - host: shop.example.com
    http:
      paths:
      - {path: /cart, pathType: Prefix, backend: {service: {name: cart, port: {number: 80}}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: checkout}
spec:
  parentRefs: [{name: web}]
  hostnames: [shop.example.com]
  rules:
  - matches: [{path: {value: /cart/checkout}}]
    backendRefs: [{name: checkout, port: 80}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: legacy}
spec:
  ingressClassName: nginx
  rules:
  - host: shop.example.com
    http:
      paths:
      - {path: /, pathType: Prefix, backend: {service: {name: legacy, port: {number: 80}}}}
