# On a cluster, retry needs Gateway API v1.7 or the experimental CRDs.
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
  - backendRefs: [{name: shop, port: 80}]
  - matches: [{path: {value: /orders}}]
    retry: {codes: [502, 503], attempts: 2}
    backendRefs: [{name: shop, port: 80}]
  - matches: [{path: {value: /search}}]
    retry: {codes: [503], attempts: 1, backoff: 10ms}
    timeouts: {request: 10s, backendRequest: 300ms}
    backendRefs: [{name: shop, port: 80}]
  # This backend detects duplicates, so the policy below lets a POST reach it twice.
  - name: payments
    matches: [{path: {value: /payments}}]
    retry: {attempts: 1}
    backendRefs: [{name: shop, port: 80}]
---
apiVersion: config.aether.io/v1
kind: TrafficPolicy
metadata:
  name: payments
spec:
  targetRefs:
  - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: shop, sectionName: payments}
  retryNonIdempotent: true
