# appProtocol kubernetes.io/wss requires TLS. This policy sets how the backend is verified.
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: safe
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: safe
  validation:
    hostname: safe.internal
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: internal-ca
