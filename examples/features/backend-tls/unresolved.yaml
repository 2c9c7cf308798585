apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: unresolved
spec:
  parentRefs:
  - name: web
  hostnames:
  - shop.example.com
  rules:
  # This backend's policy is invalid, so it gets no requests. There is no fallback to plaintext.
  - matches: [{path: {value: /no-authority}}]
    backendRefs: [{name: no-authority, port: 80}]
