# A CA Issuer whose root has cert-manager's default key, RSA in PKCS #1.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: company-root, namespace: aether-system}
spec:
  isCA: true
  commonName: company-root
  secretName: company-root
  duration: 87600h
  issuerRef: {name: coxswain-discovery-selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: company, namespace: aether-system}
spec:
  ca: {secretName: company-root}
