webhook: {enabled: false}
ingress:
  enabled: true
  default: true
  dialect: IngressNginx
  additionalClasses: [nginx]
  serveWithoutClass: true
  publishStatus: false
  defaultBackend: {name: errors, port: 8080}
  annotationPrefix: ingress.kubernetes.io
  defaultAnnotations: {proxy-body-size: "0"}
  commonSnippet: |
    more_set_headers "X-Frame-Options: DENY";
  strictTransportSecurity: ""
  gatewayParameters: {clients: {trustedHops: 1}}
