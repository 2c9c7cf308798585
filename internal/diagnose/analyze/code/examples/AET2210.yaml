apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true", aether.io/http: ondemand}
#### fixed
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels: {aether.io/managed: "true", aether.io/http: on-demand}
