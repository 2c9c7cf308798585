apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: behind-a-proxy
spec:
  clients:
    # One trusted proxy is in front of this Gateway. With the default, 0, incoming forwarding headers
    # are discarded.
    trustedHops: 1
