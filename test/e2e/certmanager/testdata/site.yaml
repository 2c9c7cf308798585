# A template: an application, an ACME issuer, and an Ingress whose TLS Secret does not exist.
apiVersion: v1
kind: Namespace
metadata: {name: {{.Name}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: shop, namespace: {{.Name}}}
spec:
  selector: {matchLabels: {app: shop}}
  template:
    metadata: {labels: {app: shop}}
    spec:
      containers: [{name: shop, image: "{{.Image}}", args: [serve, ":8080"]}]
---
apiVersion: v1
kind: Service
metadata: {name: shop, namespace: {{.Name}}}
spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: v1
kind: Secret
metadata: {name: passwords, namespace: {{.Name}}}
stringData: {auth: "{{.Passwords}}"}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: pebble, namespace: {{.Name}}}
spec:
  acme:
    server: {{.Directory}}
    caBundle: {{.ServerCA}}
    privateKeySecretRef: {name: pebble-account}
    solvers:
    - http01: {ingress: {ingressClassName: {{.Class}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  namespace: {{.Name}}
  annotations:
    cert-manager.io/issuer: pebble
    {{- if .EditInPlace}}
    acme.cert-manager.io/http01-edit-in-place: "true"
    {{- end}}
    {{- if .Nginx}}
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/auth-secret: passwords
    {{- end}}
spec:
  ingressClassName: {{.Class}}
  tls: [{hosts: [{{.Host}}], secretName: shop-tls}]
  rules:
  - host: {{.Host}}
    http:
      paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {number: 80}}}}]
