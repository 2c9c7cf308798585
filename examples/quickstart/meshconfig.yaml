# Runtime proxy settings. Set accessLogsEnabled to true and watch logs/access.log in the state
# directory. All Gateways inherit this MeshConfig, because it is in the release namespace. A
# MeshConfig in a Gateway's namespace overrides it per field.
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  name: default
  namespace: aether-system
spec:
  proxy:
    accessLogsEnabled: false
