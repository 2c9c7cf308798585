apiVersion: v1
kind: Namespace
metadata: {name: gateway-conformance-infra}
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: dedicated, namespace: gateway-conformance-infra}
spec:
  mode: Dedicated
  dedicated: {replicas: 1}
  drainSeconds: 1
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: dedicated}
spec:
  controllerName: config.aether.io/gateway-controller
  parametersRef: {group: config.aether.io, kind: GatewayParameters, name: dedicated, namespace: gateway-conformance-infra}
