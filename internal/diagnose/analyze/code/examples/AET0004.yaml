apiVersion: traefik.io/v1alpha1
kind: IngressRoute
metadata: {name: shop}
#### fixed
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop}
spec:
  parentRefs: [{name: web}]
  rules:
  - backendRefs: [{name: shop, port: 80}]
