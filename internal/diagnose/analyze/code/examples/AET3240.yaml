apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
  allow:
  - {hostnames: ["*.sql.example.com"], ports: [3306]}
#### fixed
apiVersion: config.aether.io/v1
kind: EgressPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {}
  allow:
  - {hostnames: ["*.sql.example.com"], ports: [3306], match: Address}
