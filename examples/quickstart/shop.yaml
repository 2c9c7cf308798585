# 90% of requests go to shop-v1 and 10% to shop-v2.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: shop
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  - matches:
    - path: {type: PathPrefix, value: /}
    backendRefs:
    - {name: shop-v1, port: 80, weight: 90}
    - {name: shop-v2, port: 80, weight: 10}
