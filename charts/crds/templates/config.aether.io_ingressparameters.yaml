---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: ingressparameters.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: IngressParameters
    listKind: IngressParametersList
    plural: ingressparameters
    singular: ingressparameters
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.gatewayRef.name
      name: Gateway
      type: string
    - jsonPath: .spec.dialect
      name: Dialect
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          IngressParameters attaches the Ingresses of a class to a Gateway. Reference it from
          IngressClass.spec.parameters.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Gateway of the class, and the way in which its Ingresses
              are read.
            properties:
              additionalClasses:
                description: Names of other classes whose Ingresses are also served,
                  for a trial beside their controller.
                items:
                  maxLength: 253
                  minLength: 1
                  type: string
                maxItems: 32
                type: array
                x-kubernetes-list-type: set
              allowedResponseHeaders:
                description: |-
                  Names that the annotation custom-headers can set, in their exact letter case. An Ingress with another name
                  answers 503. By default, it can set any header.
                items:
                  maxLength: 253
                  pattern: ^[-_a-zA-Z0-9]+$
                  type: string
                maxItems: 256
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              annotationPrefix:
                description: Prefix of the annotations, without the slash. Default
                  nginx.ingress.kubernetes.io.
                maxLength: 253
                pattern: ^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$
                type: string
              commonSnippet:
                description: nginx directives that follow the configuration-snippet
                  of every Ingress.
                maxLength: 16384
                type: string
              defaultAnnotations:
                additionalProperties:
                  type: string
                description: Values of the annotations that an Ingress does not set,
                  by their names without the prefix.
                maxProperties: 128
                type: object
                x-kubernetes-validations:
                - message: write the names without the prefix
                  rule: self.all(name, !name.contains('/'))
                - message: auth-secret, auth-tls-secret and canary cannot have a default
                  rule: '!(''auth-secret'' in self || ''auth-tls-secret'' in self
                    || ''canary'' in self)'
              defaultBackend:
                description: |-
                  Service in this namespace that receives the unmatched requests for the hosts of Ingresses. In the dialect
                  IngressNginx, it also supplies error pages. By default, those requests get 404.
                properties:
                  name:
                    description: Name of the Service.
                    maxLength: 253
                    minLength: 1
                    type: string
                  port:
                    description: 'Port of the Service. Default: its first port.'
                    format: int32
                    maximum: 65535
                    minimum: 1
                    type: integer
                required:
                - name
                type: object
              dialect:
                description: |-
                  Standard follows the Ingress specification. IngressNginx adds the annotations, defaults and matching of
                  ingress-nginx. Default Standard.
                enum:
                - Standard
                - IngressNginx
                type: string
              gatewayRef:
                description: |-
                  Gateway in this namespace that supplies the address, proxies, listeners and default certificate. It serves
                  the Ingresses of all watched namespaces, whatever its allowedRoutes says.
                properties:
                  name:
                    description: Name of the Gateway.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              noAuthPaths:
                description: |-
                  Prefixes of the Ingress paths that need no credentials. They are compared with the path in the Ingress, not with
                  that of a request. Address lists and binding policies still apply. Default /.well-known/acme-challenge.
                items:
                  maxLength: 1024
                  pattern: ^/
                  type: string
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              noTLSRedirectPaths:
                description: |-
                  Prefixes of the Ingress paths that are not redirected to HTTPS. They are compared like noAuthPaths.
                  Default /.well-known/acme-challenge.
                items:
                  maxLength: 1024
                  pattern: ^/
                  type: string
                maxItems: 64
                minItems: 1
                type: array
                x-kubernetes-list-type: set
              publishStatus:
                description: |-
                  Whether to write the Gateway's addresses to the status of each Ingress. external-dns then moves its records.
                  Default true.
                type: boolean
              serveWithoutClass:
                description: Also serves the Ingresses that name no class. A default
                  IngressClass always serves them.
                type: boolean
              strictTransportSecurity:
                description: |-
                  Strict-Transport-Security header of HTTPS responses. An empty value omits the header.
                  Default max-age=31536000; includeSubDomains.
                maxLength: 256
                pattern: ^[ -~]*$
                type: string
            required:
            - gatewayRef
            type: object
            x-kubernetes-validations:
            - message: annotationPrefix, defaultAnnotations, commonSnippet and strictTransportSecurity
                require the dialect IngressNginx
              rule: has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.annotationPrefix)
                || has(self.defaultAnnotations) || has(self.commonSnippet) || has(self.strictTransportSecurity))
            - message: noAuthPaths and noTLSRedirectPaths require the dialect IngressNginx
              rule: has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.noAuthPaths)
                || has(self.noTLSRedirectPaths))
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
