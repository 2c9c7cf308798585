apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata:
  name: web
spec:
  clients:
    tls:
      clientCertificates:
      - hostname: admin.example.com
        caCertificateRefs: [{kind: ConfigMap, name: staff-ca}]
      - hostname: api.example.com
        mode: Optional
        caCertificateRefs: [{kind: ConfigMap, name: partner-ca}]
      clientCertificateHeaders:
      - {name: ssl-client-verify, from: Result}
      - {name: ssl-client-subject-dn, from: Subject}
      - {name: ssl-client-issuer-dn, from: Issuer}
      - {name: ssl-client-cert, from: Certificate}
