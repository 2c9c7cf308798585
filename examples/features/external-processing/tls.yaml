apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: redactor
spec:
  targetRefs:
  - {group: "", kind: Service, name: redactor}
  validation:
    hostname: redactor.internal
    caCertificateRefs:
    - {group: "", kind: ConfigMap, name: internal-ca}
