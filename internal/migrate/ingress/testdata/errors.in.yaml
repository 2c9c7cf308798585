# Settings that cannot be expressed, or that need a step from the user.
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: query
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/configuration-snippet: |
      if ($request_uri ~ "debug=1") { return 403; }
spec:
  ingressClassName: nginx
  rules:
    - host: "query.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: dav
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/configuration-snippet: |
      if ($request_method = PROPFIND) { return 405; }
spec:
  ingressClassName: nginx
  rules:
    - host: "dav.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: named
  namespace: shop
spec:
  ingressClassName: nginx
  rules:
    - host: "named.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: named, port: {name: web}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: clients
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/auth-tls-secret: "shop/ca"
spec:
  ingressClassName: nginx
  tls: [{hosts: ["clients.example.com"], secretName: clients-tls}]
  rules:
    - host: "clients.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: firewall
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/modsecurity-snippet: "SecRule ARGS x deny"
spec:
  ingressClassName: nginx
  rules:
    - host: "firewall.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: cookie
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/affinity: "cookie"
    nginx.ingress.kubernetes.io/session-cookie-name: "a!b"
spec:
  ingressClassName: nginx
  rules:
    - host: "cookie.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
