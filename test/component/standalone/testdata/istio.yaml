apiVersion: v1
kind: Pod
metadata: {name: istio-ingress, labels: {istio: ingress}}
spec: {containers: [{name: istio-proxy, image: auto}]}
---
apiVersion: networking.istio.io/v1
kind: Gateway
metadata: {name: web}
spec:
  selector: {istio: ingress}
  servers: [{port: {number: 8080, protocol: HTTP}, hosts: ["*"]}]
---
apiVersion: networking.istio.io/v1
kind: VirtualService
metadata: {name: web}
spec:
  hosts: ["*"]
  gateways: [web]
  http:
  - match: [{uri: {regex: .*7}}]
    route: [{destination: {host: first, port: {number: 80}}}]
  - match: [{uri: {prefix: /api}}]
    route: [{destination: {host: second, port: {number: 80}}}]
---
apiVersion: security.istio.io/v1
kind: AuthorizationPolicy
metadata: {name: web}
spec:
  selector: {matchLabels: {istio: ingress}}
  action: DENY
  rules:
  - to: [{operation: {hosts: [shop.example.com], paths: ["*/debug"]}}]
  - from: [{source: {notRemoteIpBlocks: [192.0.2.0/24]}}]
    to: [{operation: {hosts: [office.example.com]}}]
  - to: [{operation: {notHosts: [shop.example.com], paths: [/api/cart]}}]
  - to: [{operation: {paths: [/api/admin]}}]
    when: [{key: "request.headers[x-role]", notValues: [admin]}]
  - to: [{operation: {paths: [/api/orders]}}]
    when: [{key: "request.headers[x-role]", values: ["guest*"]}]
---
apiVersion: security.istio.io/v1
kind: RequestAuthentication
metadata: {name: web}
spec:
  selector: {matchLabels: {istio: ingress}}
  jwtRules:
  - issuer: https://login.example.com
    jwks: '{"keys": [{"kty": "OKP", "crv": "Ed25519", "x": "O2onvM62pC1io6jQKm8Nc2UyFXcd4kOmOsBIoYtZ2ik"}]}'
