apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: logs, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: true
#### fixed
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: true
