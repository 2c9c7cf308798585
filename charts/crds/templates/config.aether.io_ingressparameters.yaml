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
              allowCrossNamespaceResources:
                description: Lets auth-secret and auth-tls-secret name the Secrets
                  of all watched namespaces, without a ReferenceGrant.
                type: boolean
              allowSnippets:
                description: |-
                  Whether the snippet annotations of Ingresses apply. If false, an Ingress is served without its snippets, even
                  those that restrict access. commonSnippet and defaultAnnotations still apply. Default true.
                type: boolean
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
                  of every Ingress. Those in a block http or server enclose it.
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
                  Service that receives the unmatched requests for the hosts of Ingresses. In the dialect IngressNginx, it also
                  answers unknown hosts and supplies error pages. By default, those requests get 404.
                properties:
                  name:
                    description: Name of the Service.
                    maxLength: 253
                    minLength: 1
                    type: string
                  namespace:
                    description: |-
                      Namespace of the Service. Default: that of the IngressParameters. Any other needs a ReferenceGrant from the kind
                      IngressParameters.
                    maxLength: 63
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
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
                  the Ingresses of all selected namespaces, whatever its allowedRoutes says.
                properties:
                  name:
                    description: Name of the Gateway.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
              maxAnnotationRisk:
                description: An Ingress that has an annotation of a higher risk is
                  not served. Snippets are Critical. Default Critical.
                enum:
                - Low
                - Medium
                - High
                - Critical
                type: string
              namespaceSelector:
                description: 'Namespaces whose Ingresses are served. The others are
                  left to another controller. Default: all watched namespaces.'
                properties:
                  matchExpressions:
                    description: matchExpressions is a list of label selector requirements.
                      The requirements are ANDed.
                    items:
                      description: |-
                        A label selector requirement is a selector that contains values, a key, and an operator that
                        relates the key and values.
                      properties:
                        key:
                          description: key is the label key that the selector applies
                            to.
                          type: string
                        operator:
                          description: |-
                            operator represents a key's relationship to a set of values.
                            Valid operators are In, NotIn, Exists and DoesNotExist.
                          type: string
                        values:
                          description: |-
                            values is an array of string values. If the operator is In or NotIn,
                            the values array must be non-empty. If the operator is Exists or DoesNotExist,
                            the values array must be empty. This array is replaced during a strategic
                            merge patch.
                          items:
                            type: string
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      type: string
                    description: |-
                      matchLabels is a map of {key,value} pairs. A single {key,value} in the matchLabels
                      map is equivalent to an element of matchExpressions, whose key field is "key", the
                      operator is "In", and the values array contains only "value". The requirements are ANDed.
                    type: object
                type: object
                x-kubernetes-map-type: atomic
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
              publishAddresses:
                description: IP addresses or DNS names that the status of each Ingress
                  gets in place of the Gateway's addresses.
                items:
                  maxLength: 253
                  pattern: ^(((25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])\.){3}(25[0-5]|(2[0-4]|1[0-9]|[1-9])?[0-9])|([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?::([0-9a-f]{1,4}(:[0-9a-f]{1,4}){0,6})?|([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z]([-a-z0-9]*[a-z0-9])?)$
                  type: string
                maxItems: 64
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
            - message: allowSnippets, maxAnnotationRisk and allowCrossNamespaceResources
                require the dialect IngressNginx
              rule: has(self.dialect) && self.dialect == 'IngressNginx' || !(has(self.allowSnippets)
                || has(self.maxAnnotationRisk) || has(self.allowCrossNamespaceResources))
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources: {}
