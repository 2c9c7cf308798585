# Forwards docs.localhost to https://www.example.com:
#
#   bin/aetherctl standalone examples/external-name
#   curl -i -H 'Host: docs.localhost' localhost:8080/
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata:
  name: coxswain
spec:
  controllerName: config.aether.io/gateway-controller
---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  backends:
    allowExternalNames: true
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: web
spec:
  gatewayClassName: coxswain
  infrastructure:
    parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
---
apiVersion: v1
kind: Service
metadata:
  name: docs
spec:
  type: ExternalName
  externalName: www.example.com
  ports:
  - {name: https, port: 443, appProtocol: https}
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: docs
spec:
  targetRefs:
  - {group: "", kind: Service, name: docs}
  validation:
    hostname: www.example.com
    wellKnownCACertificates: System
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: docs
spec:
  parentRefs:
  - name: web
  hostnames:
  - docs.localhost
  rules:
  - filters:
    # Without this filter, the backend would receive the client's Host header.
    - type: URLRewrite
      urlRewrite: {hostname: www.example.com}
    backendRefs: [{name: docs, port: 443}]
