# Checks and denials, with conditions on paths, methods and headers.
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: site
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/server-snippet: |
      location ~* ^/metrics { deny all; }
      location = /ping { return 200 "pong"; }
    nginx.ingress.kubernetes.io/configuration-snippet: |
      if ($uri ~ \.php$) { return 404; }
      more_set_headers "X-Frame-Options: DENY";
spec:
  ingressClassName: nginx
  rules:
    - host: "site.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
          - {path: '/app', pathType: Prefix, backend: {service: {name: app, port: {number: 80}}}}
          - {path: '/app/static', pathType: Prefix, backend: {service: {name: static, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: methods
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/enable-cors: "true"
    nginx.ingress.kubernetes.io/configuration-snippet: |
      if ($http_user_agent ~* bot) { return 403; }
      if ($request_method !~ ^(GET|HEAD)$) { return 405; }
spec:
  ingressClassName: nginx
  rules:
    - host: "methods.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: token
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/configuration-snippet: |
      if ($http_x_token = "") { return 401; }
      if ($request_uri ~* ^/private) { return 403; }
spec:
  ingressClassName: nginx
  rules:
    - host: "token.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: login
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/auth-type: "basic"
    nginx.ingress.kubernetes.io/auth-secret: "users"
    nginx.ingress.kubernetes.io/auth-url: "http://sso.auth.svc.cluster.local/check"
    nginx.ingress.kubernetes.io/limit-rps: "5"
    nginx.ingress.kubernetes.io/backend-protocol: "HTTPS"
    nginx.ingress.kubernetes.io/allowlist-source-range: "10.0.0.0/8"
spec:
  ingressClassName: nginx
  tls: [{hosts: ["login.example.com"], secretName: login-tls}]
  rules:
    - host: "login.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
          - {path: '/.well-known/acme-challenge', pathType: Prefix, backend: {service: {name: solver, port: {number: 80}}}}
---
apiVersion: v1
kind: Secret
metadata: {name: users, namespace: shop}
stringData: {auth: "ann:{SHA}AAAAAAAAAAAAAAAAAAAAAAAAAAA="}
---
apiVersion: v1
kind: Service
metadata: {name: sso, namespace: auth}
spec: {selector: {app: sso}, ports: [{port: 80}]}
