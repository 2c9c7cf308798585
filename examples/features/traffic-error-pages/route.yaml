apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames: [shop.example.com, "*.shop.example.com"]
  rules:
  - name: all
    matches: [{path: {value: /}}]
    backendRefs: [{name: shop, port: 80}]
  - name: cart
    matches: [{path: {value: /cart}}]
    backendRefs: [{name: down, port: 80}]
  - name: admin
    matches: [{path: {value: /admin}}]
    backendRefs: [{name: shop, port: 80}]
