# A TCPRoute exposes a Redis server. The commands to try it are in route.yaml.
apiVersion: features.aether.io/v1
kind: Requests
# test/component/layer4 runs this example with Redis.
features: [TCPRoute]
statuses:
- object: Gateway/default/edge
  listener: redis
  attachedRoutes: 1
  supportedKinds: [TCPRoute]
