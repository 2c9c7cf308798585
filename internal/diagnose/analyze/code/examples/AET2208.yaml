apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: enabled}
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true"}
