apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogSuccessSampleRate: 1000
#### fixed
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: true
    accessLogSuccessSampleRate: 100
