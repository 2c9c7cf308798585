apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  name: default
  namespace: aether-system
spec:
  proxy:
    accessLogsEnabled: true
