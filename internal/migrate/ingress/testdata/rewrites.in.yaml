# Regular expressions, rewrites and redirects.
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: api
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/rewrite-target: "/$2"
spec:
  ingressClassName: nginx
  rules:
    - host: "api.example.com"
      http:
        paths:
          - {path: '/v1(/|$)(.*)', pathType: ImplementationSpecific, backend: {service: {name: v1, port: {number: 80}}}}
          - {path: '/v1/beta(/|$)(.*)', pathType: ImplementationSpecific, backend: {service: {name: beta, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: strip
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/rewrite-target: "$1"
    nginx.ingress.kubernetes.io/allowlist-source-range: "10.0.0.0/8"
spec:
  ingressClassName: nginx
  rules:
    - host: "strip.example.com"
      http:
        paths:
          - {path: '/app(/.*)', pathType: ImplementationSpecific, backend: {service: {name: app, port: {number: 80}}}}
          - {path: '/any(.*)', pathType: ImplementationSpecific, backend: {service: {name: any, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: moved
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/permanent-redirect: "https://new.example.com/archive$request_uri"
spec:
  ingressClassName: nginx
  rules:
    - host: "old.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: except
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/use-regex: "true"
spec:
  ingressClassName: nginx
  rules:
    - host: "spa.example.com"
      http:
        paths:
          - {path: '/(?!api).*', pathType: ImplementationSpecific, backend: {service: {name: spa, port: {number: 80}}}}
          - {path: '/api/v2', pathType: Prefix, backend: {service: {name: v2, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: snippet
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/configuration-snippet: |
      rewrite ^/old/(.*)$ /new/$1 permanent;
      rewrite ^/legacy/(.*)$ /modern/$1 break;
      rewrite ^/fixed$ /one break;
spec:
  ingressClassName: nginx
  rules:
    - host: "snippet.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
          - {path: '/app', pathType: Prefix, backend: {service: {name: app, port: {number: 80}}}}
