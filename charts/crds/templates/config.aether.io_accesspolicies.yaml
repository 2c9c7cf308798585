---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: accesspolicies.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: AccessPolicy
    listKind: AccessPolicyList
    plural: accesspolicies
    singular: accesspolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.conditions[?(@.type=="Accepted")].status
      name: Accepted
      type: string
    - jsonPath: .status.conditions[?(@.type=="Applied")].status
      name: Applied
      type: string
    - jsonPath: .status.pods.selected
      name: Selected
      type: integer
    - jsonPath: .status.pods.unprotected
      name: Unprotected
      type: integer
    - jsonPath: .spec.mode
      name: Mode
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          AccessPolicy limits the calls to pods in the mesh. A pod that an enforced policy selects refuses plaintext,
          and accepts only the calls that one of its policies allows and none denies.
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
            description: Pods to protect, and their allowed callers.
            properties:
              allow:
                description: Callers to allow on whole ports. It is a short form of
                  rules with the action Allow.
                items:
                  description: AccessRule allows each of its callers to reach each
                    of its ports.
                  properties:
                    from:
                      description: Callers to allow.
                      items:
                        description: AccessSource matches callers by their identity.
                        properties:
                          namespace:
                            description: Namespace of the caller, or "*" for every
                              identity in the mesh's trust domain.
                            maxLength: 63
                            pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                            type: string
                          serviceAccount:
                            description: ServiceAccount of the caller. If absent,
                              all ServiceAccounts of the namespace match.
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - namespace
                        type: object
                        x-kubernetes-validations:
                        - message: serviceAccount requires a namespace other than
                            *
                          rule: self.__namespace__ != '*' || !has(self.serviceAccount)
                      maxItems: 64
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    ports:
                      description: TCP ports of the pod, not of a Service. If absent,
                        all ports are allowed.
                      items:
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - message: port 18008 belongs to the mesh; list the ports of
                          the application
                        rule: '!(18008 in self)'
                  required:
                  - from
                  type: object
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
              external:
                description: Authorization service of the rules with the action External.
                properties:
                  allRequestHeaders:
                    description: Includes all of the caller's headers in an HTTP check.
                    type: boolean
                  allowAny2xx:
                    description: Approves a request if the service responds with any
                      status from 200 to 299. By default, only 200 does.
                    type: boolean
                  backendRef:
                    description: Service to ask.
                    properties:
                      name:
                        description: Name of the Service.
                        maxLength: 63
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      namespace:
                        description: 'Namespace of the Service. Default: that of the
                          policy.'
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      port:
                        description: Port of the Service.
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                    required:
                    - name
                    - port
                    type: object
                  caCertificates:
                    description: CA certificates in PEM that replace the public CAs
                      for an https URL.
                    maxLength: 16384
                    minLength: 1
                    type: string
                  identityHeaders:
                    description: Headers that the service may set for the pod. The
                      caller's values are removed, except that of Authorization.
                    items:
                      description: AuthIdentityHeader is the name of a header that
                        tells the backend who the client is.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                      x-kubernetes-validations:
                      - message: the header is reserved for the proxy
                        rule: '!self.matches(''(?i)^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|cookie|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$'')'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  path:
                    description: Path and query of every HTTP check. If absent, a
                      check has the path of the caller's request.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*(\?[!$-~]*)?$
                    type: string
                  pathPrefix:
                    description: Prefix for the path of the caller's request in an
                      HTTP check.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*$
                    type: string
                  protocol:
                    description: HTTP, or GRPC for the service envoy.service.auth.v3.Authorization.
                    enum:
                    - HTTP
                    - GRPC
                    type: string
                  requestHeaders:
                    description: |-
                      Headers of the caller to include in an HTTP check, in addition to Host, Authorization, Cookie and
                      the forwarding headers. A gRPC check includes all headers.
                    items:
                      description: AuthHeaderName is the name of an HTTP header.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  timeoutMilliseconds:
                    description: Milliseconds to wait for the service before responding
                      with 503. Default 2000.
                    format: int32
                    maximum: 30000
                    minimum: 1
                    type: integer
                  url:
                    description: |-
                      URL of every check. gRPC ignores its path. Without backendRef, the agent connects to its host, and
                      127.0.0.1 is the pod itself.
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                required:
                - protocol
                type: object
                x-kubernetes-validations:
                - message: path, pathPrefix, requestHeaders, allRequestHeaders and
                    allowAny2xx require protocol HTTP
                  rule: self.protocol == 'HTTP' || !(has(self.path) || has(self.pathPrefix)
                    || has(self.requestHeaders) || has(self.allRequestHeaders) ||
                    has(self.allowAny2xx))
                - message: set at most one of path, pathPrefix and url
                  rule: '[has(self.path), has(self.pathPrefix), has(self.url)].filter(set,
                    set).size() <= 1'
                - message: set backendRef, url or both
                  rule: has(self.backendRef) || has(self.url)
                - message: identityHeaders cannot list X-Forwarded-Client-Cert, which
                    the mesh sets
                  rule: '!has(self.identityHeaders) || self.identityHeaders.all(h,
                    h.lowerAscii() != ''x-forwarded-client-cert'')'
              jwt:
                description: Tokens that the rules with jwt or notJWT accept as valid.
                properties:
                  caCertificates:
                    description: CA certificates in PEM that replace the public CAs
                      for the https URLs of the providers.
                    maxLength: 16384
                    minLength: 1
                    type: string
                  claimHeaders:
                    description: Claims of a valid token to pass to the pod in headers.
                      The caller's values are removed.
                    items:
                      description: JWTClaimHeader copies a claim to a request header.
                      properties:
                        claim:
                          description: Name of the claim, or a JSON Pointer such as
                            /address/country.
                          maxLength: 256
                          pattern: ^([^/].*|(/([^/~]|~[01])+)+)$
                          type: string
                        header:
                          description: Header to set.
                          maxLength: 64
                          pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                          type: string
                          x-kubernetes-validations:
                          - message: the header is reserved for the proxy
                            rule: '!self.matches(''(?i)^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|cookie|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$'')'
                        listFormat:
                          description: 'Format of a claim that is a list: JSON in
                            base64, or its items joined by commas. Default Base64JSON.'
                          enum:
                          - Base64JSON
                          - CommaSeparated
                          type: string
                      required:
                      - claim
                      - header
                      type: object
                    maxItems: 16
                    type: array
                    x-kubernetes-list-map-keys:
                    - header
                    x-kubernetes-list-type: map
                  fromCookie:
                    description: Cookie that holds the token.
                    maxLength: 64
                    pattern: ^[-A-Za-z0-9._]+$
                    type: string
                  fromHeader:
                    description: 'Header whose whole value is the token. By default,
                      the token follows "Authorization: Bearer".'
                    maxLength: 64
                    pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                    type: string
                  providers:
                    description: Issuers to trust.
                    items:
                      description: AccessJWTProvider is an issuer of tokens. The node's
                        agent fetches its keys with the pod's address and identity.
                      properties:
                        allowInQuery:
                          description: Also accepts the issuer's tokens in the query
                            parameter access_token (RFC 6750, 2.3). URLs often end
                            up in logs.
                          type: boolean
                        audiences:
                          description: Values of which the aud claim must contain
                            one. If absent, tokens for every audience are accepted.
                          items:
                            description: JWTValue is the value of a claim.
                            maxLength: 256
                            minLength: 1
                            type: string
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                        backendRef:
                          description: Service that serves discoveryURL. If absent,
                            the agent connects to the URL's host.
                          properties:
                            name:
                              description: Name of the Service.
                              maxLength: 63
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            namespace:
                              description: 'Namespace of the Service. Default: that
                                of the policy.'
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            port:
                              description: Port of the Service.
                              format: int32
                              maximum: 65535
                              minimum: 1
                              type: integer
                          required:
                          - name
                          - port
                          type: object
                        discoveryURL:
                          description: |-
                            URL of the issuer's metadata. Default: the issuer, followed by /.well-known/openid-configuration. Requests
                            for the issuer's scheme, host and port go to those of this URL.
                          maxLength: 1024
                          pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                          type: string
                        issuer:
                          description: Value of the iss claim.
                          maxLength: 256
                          minLength: 1
                          type: string
                        keys:
                          description: Public keys of the issuer. If absent, they
                            are discovered.
                          properties:
                            inline:
                              description: The key set as JSON.
                              maxLength: 65536
                              minLength: 1
                              type: string
                            remote:
                              description: Endpoint that serves the key set.
                              properties:
                                backendRef:
                                  description: Service to connect to. If absent, the
                                    agent connects to the URL's host.
                                  properties:
                                    name:
                                      description: Name of the Service.
                                      maxLength: 63
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      type: string
                                    namespace:
                                      description: 'Namespace of the Service. Default:
                                        that of the policy.'
                                      maxLength: 63
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      type: string
                                    port:
                                      description: Port of the Service.
                                      format: int32
                                      maximum: 65535
                                      minimum: 1
                                      type: integer
                                  required:
                                  - name
                                  - port
                                  type: object
                                url:
                                  description: URL to request.
                                  maxLength: 1024
                                  pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                                  type: string
                              required:
                              - url
                              type: object
                          type: object
                          x-kubernetes-validations:
                          - message: set exactly one of inline and remote
                            rule: has(self.inline) != has(self.remote)
                      required:
                      - issuer
                      type: object
                      x-kubernetes-validations:
                      - message: discoveryURL and backendRef have no effect with keys;
                          remove them
                        rule: '!has(self.keys) || !has(self.discoveryURL) && !has(self.backendRef)'
                      - message: set keys or discoveryURL, because the issuer is not
                          a URL
                        rule: has(self.keys) || has(self.discoveryURL) || self.issuer.matches('^https?://[^/
                          ]')
                    maxItems: 4
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - issuer
                    x-kubernetes-list-type: map
                required:
                - providers
                type: object
                x-kubernetes-validations:
                - message: set at most one of fromHeader and fromCookie
                  rule: '!(has(self.fromHeader) && has(self.fromCookie))'
                - message: claimHeaders cannot set Authorization, X-Forwarded-Client-Cert
                    or the header in fromHeader
                  rule: '!has(self.claimHeaders) || self.claimHeaders.all(h, !(h.header.lowerAscii()
                    in [''authorization'', ''x-forwarded-client-cert'']) && !(has(self.fromHeader)
                    && h.header.lowerAscii() == self.fromHeader.lowerAscii()))'
              mode:
                description: |-
                  Enforce denies calls. Audit lets them proceed, and logs and counts those that Enforce would deny. If absent,
                  the policy is enforced.
                enum:
                - Enforce
                - Audit
                type: string
              plaintextPorts:
                description: |-
                  Ports that also accept callers without an identity, such as the API server or a Prometheus outside the mesh.
                  No rule applies to those callers. A policy with plaintextPorts and no Allow rule denies no further caller in
                  the mesh.
                items:
                  description: PlaintextPort opens a port to callers without an identity.
                  properties:
                    cidrs:
                      description: |-
                        Address ranges of the callers, such as 10.0.0.0/16. If absent, the port is open to all callers, including
                        those in the mesh.
                      items:
                        description: CIDR is a range of IPv4 or IPv6 addresses.
                        format: cidr
                        maxLength: 64
                        type: string
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    port:
                      description: TCP port of the pod, not of a Service.
                      format: int32
                      maximum: 65535
                      minimum: 1
                      type: integer
                      x-kubernetes-validations:
                      - message: port 18008 belongs to the mesh; list the ports of
                          the application
                        rule: self != 18008
                  required:
                  - port
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-map-keys:
                - port
                x-kubernetes-list-type: map
              podSelector:
                description: Pods of the policy's namespace to protect. An empty selector,
                  {}, selects all of them.
                properties:
                  matchExpressions:
                    description: Further requirements that a pod's labels must meet.
                    items:
                      description: LabelRequirement is a requirement on one label.
                      properties:
                        key:
                          description: Key of the label.
                          maxLength: 317
                          pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                          type: string
                        operator:
                          description: Relation between the label and the values.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: Values for In and NotIn.
                          items:
                            description: LabelValue is the value of a Kubernetes label.
                            maxLength: 63
                            pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                            type: string
                          maxItems: 64
                          type: array
                          x-kubernetes-list-type: atomic
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - message: In and NotIn require values; Exists and DoesNotExist
                          allow none
                        rule: (self.operator in ['In', 'NotIn']) == (has(self.values)
                          && size(self.values) > 0)
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      description: LabelValue is the value of a Kubernetes label.
                      maxLength: 63
                      pattern: ^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$
                      type: string
                    description: Labels that a pod must have.
                    maxProperties: 16
                    type: object
                    x-kubernetes-validations:
                    - message: each key must be a valid label key
                      rule: self.all(k, k.matches('^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                type: object
                x-kubernetes-map-type: atomic
              rules:
                description: |-
                  Calls to allow or deny. Their order does not matter, and Deny takes precedence in all policies of a pod.
                  A policy with only Deny rules leaves other calls as they are. A policy without rules allows no call.
                items:
                  description: |-
                    AccessPolicyRule matches the calls of any of its callers to any of its ports. With http or grpc, it matches only
                    the requests that one of their entries describes.
                  properties:
                    action:
                      description: Whether the matching calls are allowed or denied.
                        External is like Deny, unless spec.external approves the request.
                      enum:
                      - Allow
                      - Deny
                      - External
                      type: string
                    from:
                      description: Callers. A Deny rule without callers matches all
                        of them.
                      items:
                        description: AccessSource matches callers by their identity.
                        properties:
                          namespace:
                            description: Namespace of the caller, or "*" for every
                              identity in the mesh's trust domain.
                            maxLength: 63
                            pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                            type: string
                          serviceAccount:
                            description: ServiceAccount of the caller. If absent,
                              all ServiceAccounts of the namespace match.
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - namespace
                        type: object
                        x-kubernetes-validations:
                        - message: serviceAccount requires a namespace other than
                            *
                          rule: self.__namespace__ != '*' || !has(self.serviceAccount)
                      maxItems: 64
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    grpc:
                      description: gRPC calls.
                      items:
                        description: GRPCAccess matches calls to one gRPC service.
                        properties:
                          headers:
                            description: Conditions on the metadata of the call. All
                              of them must hold.
                            items:
                              description: |-
                                HeaderAccess is a condition on one request header. By default, the elements of a list are compared one by one, and an
                                empty header counts as absent.
                              properties:
                                name:
                                  description: Name of the header, in any letter case.
                                    Host also stands for the authority of HTTP/2.
                                  maxLength: 64
                                  pattern: ^[A-Za-z0-9][-A-Za-z0-9_.]*$
                                  type: string
                                  x-kubernetes-validations:
                                  - message: the mesh sets or removes this header,
                                      so a rule cannot check it
                                    rule: '!self.matches(''^(?i)(x-(envoy-.*|aether-.*|forwarded-client-cert)|(proxy-)?connection|keep-alive|te|transfer-encoding)$'')'
                                notValues:
                                  description: The header must be absent, or have
                                    none of these values. With "*", it must be absent.
                                  items:
                                    description: AccessHeaderValue is a pattern for
                                      the value of a header. It has printable ASCII
                                      characters other than commas.
                                    maxLength: 256
                                    minLength: 1
                                    pattern: ^([*]( *[!-)+.-~-])*|[!-)+.-~-]( *[!-)+.-~-])*(
                                      *[*])?)$
                                    type: string
                                  maxItems: 16
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                values:
                                  description: |-
                                    The header must have one of these values. A "*" at the start or the end matches any text, and "*" alone
                                    requires only that the header is present.
                                  items:
                                    description: AccessHeaderValue is a pattern for
                                      the value of a header. It has printable ASCII
                                      characters other than commas.
                                    maxLength: 256
                                    minLength: 1
                                    pattern: ^([*]( *[!-)+.-~-])*|[!-)+.-~-]( *[!-)+.-~-])*(
                                      *[*])?)$
                                    type: string
                                  maxItems: 16
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                wholeValue:
                                  description: |-
                                    Compares the whole value, including its letter case and the port in Host. The lines of a repeated header are
                                    joined by commas, and an empty header is present. A caller can then evade a denied value by changing it slightly.
                                  type: boolean
                              required:
                              - name
                              type: object
                              x-kubernetes-validations:
                              - message: list values or notValues; '*' stands for
                                  any value
                                rule: has(self.values) || has(self.notValues)
                            maxItems: 8
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                          methods:
                            description: Methods of the service. If absent, all of
                              them match.
                            items:
                              maxLength: 128
                              pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                              type: string
                            maxItems: 32
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          service:
                            description: Name of the service with its package, such
                              as shop.v1.Cart.
                            maxLength: 192
                            pattern: ^[A-Za-z_][A-Za-z0-9_]*([.][A-Za-z_][A-Za-z0-9_]*)*$
                            type: string
                        required:
                        - service
                        type: object
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    http:
                      description: HTTP requests.
                      items:
                        description: HTTPAccess matches the requests that satisfy
                          all of its fields.
                        minProperties: 1
                        properties:
                          headers:
                            description: Conditions on request headers. All of them
                              must hold.
                            items:
                              description: |-
                                HeaderAccess is a condition on one request header. By default, the elements of a list are compared one by one, and an
                                empty header counts as absent.
                              properties:
                                name:
                                  description: Name of the header, in any letter case.
                                    Host also stands for the authority of HTTP/2.
                                  maxLength: 64
                                  pattern: ^[A-Za-z0-9][-A-Za-z0-9_.]*$
                                  type: string
                                  x-kubernetes-validations:
                                  - message: the mesh sets or removes this header,
                                      so a rule cannot check it
                                    rule: '!self.matches(''^(?i)(x-(envoy-.*|aether-.*|forwarded-client-cert)|(proxy-)?connection|keep-alive|te|transfer-encoding)$'')'
                                notValues:
                                  description: The header must be absent, or have
                                    none of these values. With "*", it must be absent.
                                  items:
                                    description: AccessHeaderValue is a pattern for
                                      the value of a header. It has printable ASCII
                                      characters other than commas.
                                    maxLength: 256
                                    minLength: 1
                                    pattern: ^([*]( *[!-)+.-~-])*|[!-)+.-~-]( *[!-)+.-~-])*(
                                      *[*])?)$
                                    type: string
                                  maxItems: 16
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                values:
                                  description: |-
                                    The header must have one of these values. A "*" at the start or the end matches any text, and "*" alone
                                    requires only that the header is present.
                                  items:
                                    description: AccessHeaderValue is a pattern for
                                      the value of a header. It has printable ASCII
                                      characters other than commas.
                                    maxLength: 256
                                    minLength: 1
                                    pattern: ^([*]( *[!-)+.-~-])*|[!-)+.-~-]( *[!-)+.-~-])*(
                                      *[*])?)$
                                    type: string
                                  maxItems: 16
                                  minItems: 1
                                  type: array
                                  x-kubernetes-list-type: set
                                wholeValue:
                                  description: |-
                                    Compares the whole value, including its letter case and the port in Host. The lines of a repeated header are
                                    joined by commas, and an empty header is present. A caller can then evade a denied value by changing it slightly.
                                  type: boolean
                              required:
                              - name
                              type: object
                              x-kubernetes-validations:
                              - message: list values or notValues; '*' stands for
                                  any value
                                rule: has(self.values) || has(self.notValues)
                            maxItems: 8
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                          methods:
                            description: Methods in upper case. If absent, all methods
                              match.
                            items:
                              maxLength: 32
                              pattern: ^[A-Z][-A-Z_]*$
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          notMethods:
                            description: Methods that the entry does not match.
                            items:
                              maxLength: 32
                              pattern: ^[A-Z][-A-Z_]*$
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          notPaths:
                            description: Paths that the entry does not match, even
                              if paths lists them.
                            items:
                              description: AccessPath is a pattern for the path of
                                a request.
                              maxLength: 256
                              minLength: 1
                              pattern: ^(/([.]*([-A-Za-z0-9_~!$&()+,=@]|%[2-9A-Fa-f][0-9A-Fa-f])[.:]*)+|/[{][A-Za-z0-9_-]+[}])*(/[*]?|/[.]?[-A-Za-z0-9_~][-A-Za-z0-9_~.:]*[*]|/[{][A-Za-z0-9_-]+[}][.][A-Za-z0-9]+)?$
                              type: string
                            maxItems: 32
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                          paths:
                            description: |-
                              Paths without a query. A segment such as {id} matches any one segment. A final /* matches the path before it
                              and all paths below. A final segment such as {name}.js matches the file names with that extension. /admin* matches all paths that start with /admin. If absent, all paths match.
                            items:
                              description: AccessPath is a pattern for the path of
                                a request.
                              maxLength: 256
                              minLength: 1
                              pattern: ^(/([.]*([-A-Za-z0-9_~!$&()+,=@]|%[2-9A-Fa-f][0-9A-Fa-f])[.:]*)+|/[{][A-Za-z0-9_-]+[}])*(/[*]?|/[.]?[-A-Za-z0-9_~][-A-Za-z0-9_~.:]*[*]|/[{][A-Za-z0-9_-]+[}][.][A-Za-z0-9]+)?$
                              type: string
                            maxItems: 32
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: set
                        type: object
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    jwt:
                      description: Token that the request must also have. {} stands
                        for every valid token.
                      properties:
                        issuers:
                          description: Issuers from spec.jwt.providers. If absent,
                            all of them match.
                          items:
                            description: JWTValue is the value of a claim.
                            maxLength: 256
                            minLength: 1
                            type: string
                          maxItems: 4
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                        optional:
                          description: |-
                            Also matches a request without any token, but none with an invalid token. In notJWT of a Deny rule, this denies
                            invalid tokens without requiring a token.
                          type: boolean
                        requiredClaims:
                          description: Claims that the token must all have.
                          items:
                            description: JWTRequiredClaim is a condition on one claim.
                            properties:
                              claim:
                                description: Name of the claim, or a JSON Pointer
                                  such as /realm_access/roles.
                                maxLength: 256
                                pattern: ^([^/].*|(/([^/~]|~[01])+)+)$
                                type: string
                              match:
                                description: |-
                                  Text compares a string or the strings of a list, and Words also splits a string at its spaces. With either, a "*"
                                  at the start or the end of a value matches any text, and "*" alone any text that is not empty. If absent, values
                                  are literal, "true" and "false" also match booleans, and only the claims scope and scp are split.
                                enum:
                                - Text
                                - Words
                                type: string
                              values:
                                description: The claim must equal one of these values
                                  or, if it is a list, contain one.
                                items:
                                  description: JWTValue is the value of a claim.
                                  maxLength: 256
                                  minLength: 1
                                  type: string
                                maxItems: 64
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: set
                            required:
                            - claim
                            - values
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    notFrom:
                      description: Callers that the rule does not match, even if from
                        lists them.
                      items:
                        description: AccessSource matches callers by their identity.
                        properties:
                          namespace:
                            description: Namespace of the caller, or "*" for every
                              identity in the mesh's trust domain.
                            maxLength: 63
                            pattern: ^([*]|[a-z0-9]([-a-z0-9]*[a-z0-9])?)$
                            type: string
                          serviceAccount:
                            description: ServiceAccount of the caller. If absent,
                              all ServiceAccounts of the namespace match.
                            maxLength: 253
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                        required:
                        - namespace
                        type: object
                        x-kubernetes-validations:
                        - message: serviceAccount requires a namespace other than
                            *
                          rule: self.__namespace__ != '*' || !has(self.serviceAccount)
                      maxItems: 64
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    notJWT:
                      description: Token that the request must lack. A Deny rule with
                        {} denies the requests without a valid token.
                      properties:
                        issuers:
                          description: Issuers from spec.jwt.providers. If absent,
                            all of them match.
                          items:
                            description: JWTValue is the value of a claim.
                            maxLength: 256
                            minLength: 1
                            type: string
                          maxItems: 4
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: set
                        optional:
                          description: |-
                            Also matches a request without any token, but none with an invalid token. In notJWT of a Deny rule, this denies
                            invalid tokens without requiring a token.
                          type: boolean
                        requiredClaims:
                          description: Claims that the token must all have.
                          items:
                            description: JWTRequiredClaim is a condition on one claim.
                            properties:
                              claim:
                                description: Name of the claim, or a JSON Pointer
                                  such as /realm_access/roles.
                                maxLength: 256
                                pattern: ^([^/].*|(/([^/~]|~[01])+)+)$
                                type: string
                              match:
                                description: |-
                                  Text compares a string or the strings of a list, and Words also splits a string at its spaces. With either, a "*"
                                  at the start or the end of a value matches any text, and "*" alone any text that is not empty. If absent, values
                                  are literal, "true" and "false" also match booleans, and only the claims scope and scp are split.
                                enum:
                                - Text
                                - Words
                                type: string
                              values:
                                description: The claim must equal one of these values
                                  or, if it is a list, contain one.
                                items:
                                  description: JWTValue is the value of a claim.
                                  maxLength: 256
                                  minLength: 1
                                  type: string
                                maxItems: 64
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: set
                            required:
                            - claim
                            - values
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                    ports:
                      description: TCP ports of the pod, not of a Service. If absent,
                        all ports match.
                      items:
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                      x-kubernetes-validations:
                      - message: port 18008 belongs to the mesh; list the ports of
                          the application
                        rule: '!(18008 in self)'
                  required:
                  - action
                  type: object
                  x-kubernetes-validations:
                  - message: 'an Allow rule requires from; use namespace: ''*'' for
                      all callers'
                    rule: self.action != 'Allow' || has(self.from)
                  - message: http and grpc require ports, which the mesh then parses
                      as HTTP; list the ports of the pod, not of its Service
                    rule: has(self.ports) || !has(self.http) && !has(self.grpc)
                  - message: jwt, notJWT and action External require ports, which
                      the mesh then parses as HTTP
                    rule: has(self.ports) || !has(self.jwt) && !has(self.notJWT) &&
                      self.action != 'External'
                  - message: an External rule cannot have jwt or notJWT; move them
                      to a Deny rule
                    rule: self.action != 'External' || !has(self.jwt) && !has(self.notJWT)
                  - message: notJWT in an Allow rule requires jwt, because a caller
                      can omit its token
                    rule: self.action != 'Allow' || !has(self.notJWT) || has(self.jwt)
                maxItems: 32
                type: array
                x-kubernetes-list-type: atomic
            required:
            - podSelector
            type: object
            x-kubernetes-validations:
            - message: 'allow cannot be combined with rules or mode; move its entries
                to rules, with action: Allow'
              rule: '!has(self.allow) || !has(self.rules) && !has(self.mode)'
            - message: spec.jwt and a rule with jwt or notJWT require each other;
                providers alone require no token
              rule: has(self.jwt) == (has(self.rules) && self.rules.exists(r, has(r.jwt)
                || has(r.notJWT)))
            - message: spec.external and a rule with action External require each
                other
              rule: has(self.external) == (has(self.rules) && self.rules.exists(r,
                r.action == 'External'))
            - message: the issuers of a rule must be listed in spec.jwt.providers
              rule: '!has(self.jwt) || !has(self.rules) || self.rules.all(r, (!has(r.jwt)
                || !has(r.jwt.issuers) || r.jwt.issuers.all(i, self.jwt.providers.exists(p,
                p.issuer == i))) && (!has(r.notJWT) || !has(r.notJWT.issuers) || r.notJWT.issuers.all(i,
                self.jwt.providers.exists(p, p.issuer == i))))'
            - message: a port of plaintextPorts cannot have a rule with http, grpc,
                jwt, notJWT or action External, because the mesh does not read plaintext
                requests; serve those callers on a separate port, or remove those
                conditions
              rule: '!has(self.plaintextPorts) || !has(self.rules) || self.rules.all(r,
                !has(r.ports) || !has(r.http) && !has(r.grpc) && !has(r.jwt) && !has(r.notJWT)
                && r.action != ''External'' || !self.plaintextPorts.exists(p, p.port
                in r.ports))'
          status:
            description: AccessPolicyStatus is the observed state of an AccessPolicy
              or an EgressPolicy.
            properties:
              conditions:
                description: Current conditions. The types are Accepted, Protected
                  and Applied.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              observedGeneration:
                description: Generation of the spec that this status describes.
                format: int64
                type: integer
              pods:
                description: Pods that the policy selects. Absent while the mesh is
                  disabled.
                properties:
                  selected:
                    description: Number of selected pods.
                    format: int32
                    type: integer
                  unprotected:
                    description: Number of selected pods that are not in the mesh,
                      so that the policy has no effect on them.
                    format: int32
                    type: integer
                  unprotectedPods:
                    description: The first unprotected pods by name.
                    items:
                      description: UnprotectedPod is a selected pod that is not in
                        the mesh.
                      properties:
                        name:
                          description: Name of the pod.
                          type: string
                        reason:
                          description: Why the pod is not in the mesh, such as OptedOut,
                            HostNetwork or NotEnrolled.
                          type: string
                      required:
                      - name
                      - reason
                      type: object
                    maxItems: 10
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                required:
                - selected
                - unprotected
                type: object
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
