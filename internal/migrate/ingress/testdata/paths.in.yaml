# Literal paths, two hosts with a certificate, an alias and a redirect from www.
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/app-root: "/home"
spec:
  ingressClassName: nginx
  tls: [{hosts: ["shop.example.com", "store.example.com"], secretName: shop-tls}]
  rules:
    - host: "shop.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
          - {path: '/docs/', pathType: Prefix, backend: {service: {name: docs, port: {number: 80}}}}
          - {path: '/health', pathType: Exact, backend: {service: {name: health, port: {number: 80}}}}
          - {path: '/a b', pathType: ImplementationSpecific, backend: {service: {name: space, port: {number: 80}}}}
    - host: "store.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
          - {path: '/docs/', pathType: Prefix, backend: {service: {name: docs, port: {number: 80}}}}
          - {path: '/health', pathType: Exact, backend: {service: {name: health, port: {number: 80}}}}
          - {path: '/a b', pathType: ImplementationSpecific, backend: {service: {name: space, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: blog
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/from-to-www-redirect: "true"
    nginx.ingress.kubernetes.io/server-alias: "news.example.com"
    nginx.ingress.kubernetes.io/upstream-vhost: "blog.internal:8080"
    nginx.ingress.kubernetes.io/affinity: "cookie"
spec:
  ingressClassName: nginx
  rules:
    - host: "blog.example.com"
      http:
        paths:
          - {path: '/posts', pathType: Prefix, backend: {service: {name: blog, port: {number: 80}}}}
