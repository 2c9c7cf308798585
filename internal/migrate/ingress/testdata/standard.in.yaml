# The dialect Standard, with a wildcard, rules without a host and a default backend.
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: aether}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: edge, name: aether}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: aether, namespace: edge}
spec: {gatewayRef: {name: web}, defaultBackend: {name: pages, port: 80}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: site
  namespace: shop
spec:
  ingressClassName: aether
  defaultBackend: {service: {name: fallback, port: {number: 80}}}
  tls: [{hosts: ["site.example.com"], secretName: site-tls}]
  rules:
    - host: "site.example.com"
      http:
        paths:
          - {path: '/docs/', pathType: Prefix, backend: {service: {name: docs, port: {number: 80}}}}
          - {path: '/docs/api', pathType: Exact, backend: {service: {name: api, port: {number: 80}}}}
    - http:
        paths:
          - {path: '/docs/', pathType: Prefix, backend: {service: {name: docs, port: {number: 80}}}}
          - {path: '/docs/api', pathType: Exact, backend: {service: {name: api, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: tenants
  namespace: shop
spec:
  ingressClassName: aether
  tls: [{hosts: ["*.example.org"], secretName: tenants-tls}]
  rules:
    - host: "*.example.org"
      http:
        paths:
          - {path: '/app', pathType: Prefix, backend: {service: {name: app, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: vip
  namespace: vip
spec:
  ingressClassName: aether
  rules:
    - host: "vip.example.org"
      http:
        paths:
          - {path: '/vip', pathType: Prefix, backend: {service: {name: vip, port: {number: 80}}}}
