# A MeshConfig must be named default. All Gateways inherit the one in the release namespace. A
# MeshConfig in a Gateway's namespace overrides it per field.
apiVersion: config.aether.io/v1
kind: MeshConfig
metadata:
  name: default
  namespace: aether-system
spec:
  proxy:
    accessLogsEnabled: true
