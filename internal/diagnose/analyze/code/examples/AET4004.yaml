apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: false
    accessLogSuccessSampleRate: 10
#### fixed
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata: {name: default, namespace: shop}
spec:
  proxy:
    accessLogsEnabled: true
    accessLogSuccessSampleRate: 10
