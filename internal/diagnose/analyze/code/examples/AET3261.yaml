apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    notFrom: [{namespace: web}]
#### fixed
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: cart, namespace: shop}
spec:
  podSelector: {matchLabels: {app: cart}}
  rules:
  - action: Allow
    from: [{namespace: web}]
    notFrom: [{namespace: web, serviceAccount: guest}]
