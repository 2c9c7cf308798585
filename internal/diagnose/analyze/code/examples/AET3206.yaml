apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true", aether.io/default-access: Audit}
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true", aether.io/default-access: audit}
