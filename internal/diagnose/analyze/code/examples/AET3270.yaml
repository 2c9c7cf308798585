apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  jwt:
    providers: [{issuer: "https://login.example.com"}]
  rules:
  - {action: Deny, ports: [8080], notJWT: {}}
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow:
  - {hostnames: [pay.example.com], ports: [443]}
#### fixed
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  jwt:
    providers: [{issuer: "https://login.example.com"}]
  rules:
  - {action: Deny, ports: [8080], notJWT: {}}
---
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  allow:
  - {hostnames: [pay.example.com, login.example.com], ports: [443]}
