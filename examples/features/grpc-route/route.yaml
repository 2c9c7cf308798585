apiVersion: gateway.networking.k8s.io/v1
kind: GRPCRoute
metadata:
  name: rpc
spec:
  parentRefs:
  - name: web
  hostnames:
  - grpc.example.com
  rules:
  - name: stable
    matches:
    - method: {service: grpc.testing.TestService}
    backendRefs:
    - {name: stable, port: 80}
  # Calls with the metadata "track: canary" go to the canary.
  - name: canary
    matches:
    - method: {service: grpc.testing.TestService}
      headers: [{name: track, value: canary}]
    filters:
    - type: RequestHeaderModifier
      requestHeaderModifier:
        set: [{name: x-experiment, value: new-cart}]
    - type: ResponseHeaderModifier
      responseHeaderModifier:
        set: [{name: x-track, value: canary}]
    backendRefs:
    - {name: canary, port: 80}
  # A method match takes precedence over both rules above.
  - name: split
    matches:
    - method: {service: grpc.testing.TestService, method: EmptyCall}
    backendRefs:
    - {name: stable, port: 80, weight: 3}
    - {name: canary, port: 80, weight: 1}
