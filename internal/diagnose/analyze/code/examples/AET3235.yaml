apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules: [{action: Deny, from: [{namespace: web}]}]
  plaintextPorts: [{port: 9090, cidrs: [10.0.0.0/8]}]
#### fixed
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules: [{action: Deny, from: [{namespace: web}], ports: [8080]}]
  plaintextPorts: [{port: 9090, cidrs: [10.0.0.0/8]}]
