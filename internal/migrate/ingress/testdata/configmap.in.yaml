# The controller's ConfigMap.
---
apiVersion: v1
kind: ConfigMap
metadata: {name: ingress-nginx-controller, namespace: ingress-nginx}
data:
  add-headers: ingress-nginx/headers
  block-cidrs: 192.0.2.0/24, 198.51.100.7
  block-user-agents: "~*bot,curl/7.1"
  compute-full-forwarded-for: "true"
  enable-brotli: "true"
  enable-ocsp: "true"
  enable-underscores-in-headers: "true"
  global-auth-url: http://sso.auth.svc.cluster.local:4180/check
  hide-headers: X-Powered-By
  hsts-max-age: "600"
  keep-alive: "120"
  large-client-header-buffers: 4 32k
  log-format-escape-json: "true"
  proxy-body-size: "0"
  proxy-real-ip-cidr: 10.0.0.0/8
  ssl-protocols: TLSv1.3
  use-forwarded-headers: "true"
  use-gzip: "true"
  worker-processes: "4"
---
apiVersion: v1
kind: ConfigMap
metadata: {name: headers, namespace: ingress-nginx}
data: {X-Served-By: edge}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  namespace: shop
spec:
  ingressClassName: nginx
  tls: [{hosts: ["shop.example.com"], secretName: shop-tls}]
  rules:
    - host: "shop.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: status
  namespace: shop
  annotations:
    nginx.ingress.kubernetes.io/enable-global-auth: "false"
spec:
  ingressClassName: nginx
  rules:
    - host: "status.example.com"
      http:
        paths:
          - {path: '/', pathType: Prefix, backend: {service: {name: status, port: {number: 80}}}}
