# A CA for Aether that cert-manager issues and renews. Install the chart with
# discovery.ca.mode=external, and change both namespaces if the release is not in aether-system.
# See docs/guides/external-ca.md.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: coxswain-discovery-selfsigned
  namespace: aether-system
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: coxswain-discovery-ca
  namespace: aether-system
spec:
  isCA: true
  commonName: coxswain-discovery-ca
  secretName: coxswain-discovery-ca # must match discovery.ca.secretName
  duration: 8760h # 365 days
  renewBefore: 720h # 30 days
  privateKey:
    algorithm: ECDSA # signs much faster than the default, RSA
    size: 256
    rotationPolicy: Always # each renewal creates a new key
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: coxswain-discovery-selfsigned
