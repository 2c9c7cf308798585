# Service safe must present a certificate for safe.internal, issued by the CA in the ConfigMap. The
# name is also sent as SNI. The Host header is unchanged.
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
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: other-name
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: other-name
  validation:
    hostname: safe.internal
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: internal-ca
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: other-authority
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: other-authority
  validation:
    hostname: safe.internal
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: internal-ca
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: no-authority
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: no-authority
  validation:
    hostname: safe.internal
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: not-there
---
apiVersion: gateway.networking.k8s.io/v1
kind: BackendTLSPolicy
metadata:
  name: names
spec:
  targetRefs:
  - group: ""
    kind: Service
    name: names
  validation:
    hostname: anything.internal
    caCertificateRefs:
    - group: ""
      kind: ConfigMap
      name: internal-ca
    # The certificate must contain one of these names. The hostname is then used only for SNI.
    subjectAltNames:
    - type: Hostname
      hostname: else.internal
    - type: Hostname
      hostname: names.internal
