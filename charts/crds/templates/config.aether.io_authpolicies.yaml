---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  labels:
    gateway.networking.k8s.io/policy: Inherited
  name: authpolicies.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: AuthPolicy
    listKind: AuthPolicyList
    plural: authpolicies
    singular: authpolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.ancestors[0].conditions[?(@.type=="Accepted")].status
      name: Accepted
      type: string
    - jsonPath: .status.ancestors[0].conditions[?(@.type=="ResolvedRefs")].status
      name: Resolved
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          AuthPolicy decides which clients may send requests to a Gateway, listener, route or rule. While the
          policy cannot be enforced, its targets respond with 500.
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
            description: Targets to protect, and the checks that their requests must
              pass.
            properties:
              apiKey:
                description: Requires an API key.
                properties:
                  allowPreflights:
                    description: Passes CORS preflight requests to the backend without
                      this check. Browsers send them without credentials.
                    type: boolean
                  clientHeader:
                    description: Header that passes the client's name to the backend.
                    maxLength: 64
                    pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                    type: string
                    x-kubernetes-validations:
                    - message: the header is reserved for the proxy
                      rule: '!self.matches(''(?i)^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|cookie|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$'')'
                  fromHeader:
                    description: Header that holds the key, alone or after "Bearer".
                      The backend does not receive it. Default X-API-Key.
                    maxLength: 64
                    pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                    type: string
                  secretRef:
                    description: Secret with one entry for each client. The entry's
                      name identifies the client, and its value is the key.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                required:
                - secretRef
                type: object
              basic:
                description: Requires a user name and password.
                properties:
                  allowPreflights:
                    description: Passes CORS preflight requests to the backend without
                      this check. Browsers send them without credentials.
                    type: boolean
                  realm:
                    description: Realm in the challenge to the client. Default Restricted.
                    maxLength: 128
                    pattern: ^[ !#-\[\]-~]+$
                    type: string
                  removeAuthorization:
                    description: Removes the Authorization header, so that the backend
                      does not receive the password.
                    type: boolean
                  secretRef:
                    description: Secret whose entry .htpasswd or auth lists the users
                      in the htpasswd format.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  userHeader:
                    description: Header that passes the user name to the backend.
                    maxLength: 64
                    pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                    type: string
                    x-kubernetes-validations:
                    - message: the header is reserved for the proxy
                      rule: '!self.matches(''(?i)^(x-envoy-.*|x-aether-.*|x-forwarded-(for|host|port|proto)|host|cookie|connection|content-length|keep-alive|proxy-connection|te|trailer|transfer-encoding|upgrade)$'')'
                required:
                - secretRef
                type: object
              binding:
                description: Applies the policy even where a more specific one exists.
                  That policy cannot replace or lift its settings.
                type: boolean
              clientIP:
                description: Address ranges of the clients to allow and to deny.
                properties:
                  allow:
                    description: Ranges to allow. If absent, every address that is
                      not denied is allowed.
                    items:
                      description: CIDR is a range of IPv4 or IPv6 addresses.
                      format: cidr
                      maxLength: 64
                      type: string
                    maxItems: 1024
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  deny:
                    description: Ranges to deny, even if they are also allowed.
                    items:
                      description: CIDR is a range of IPv4 or IPv6 addresses.
                      format: cidr
                      maxLength: 64
                      type: string
                    maxItems: 1024
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                type: object
                x-kubernetes-validations:
                - message: set allow, deny or both
                  rule: has(self.allow) || has(self.deny)
              external:
                description: Asks a service whether to allow each request.
                properties:
                  allRequestHeaders:
                    description: Includes all of the client's headers in an HTTP check.
                    type: boolean
                  allowAny2xx:
                    description: Allows a request if the service responds with any
                      status from 200 to 299. By default, only 200 does.
                    type: boolean
                  allowPreflights:
                    description: Passes CORS preflight requests to the backend without
                      this check. Browsers send them without credentials.
                    type: boolean
                  backendRef:
                    description: Service to ask. A Service in another namespace needs
                      a ReferenceGrant.
                    properties:
                      group:
                        default: ""
                        description: |-
                          Group is the group of the referent. For example, "gateway.networking.k8s.io".
                          When unspecified or empty string, core API group is inferred.
                        maxLength: 253
                        pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      kind:
                        default: Service
                        description: |-
                          Kind is the Kubernetes resource kind of the referent. For example
                          "Service".

                          Defaults to "Service" when not specified.

                          ExternalName services can refer to CNAME DNS records that may live
                          outside of the cluster and as such are difficult to reason about in
                          terms of conformance. They also may not be safe to forward to (see
                          CVE-2021-25740 for more information). Implementations SHOULD NOT
                          support ExternalName Services.

                          Support: Core (Services with a type other than ExternalName)

                          Support: Implementation-specific (Services with type ExternalName)
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                        type: string
                      name:
                        description: Name is the name of the referent.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: |-
                          Namespace is the namespace of the backend. When unspecified, the local
                          namespace is inferred.

                          Note that when a namespace different than the local namespace is specified,
                          a ReferenceGrant object is required in the referent namespace to allow that
                          namespace's owner to accept the reference. See the ReferenceGrant
                          documentation for details.

                          Support: Core
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      port:
                        description: |-
                          Port specifies the destination port number to use for this resource.
                          Port is required when the referent is a Kubernetes Service. In this
                          case, the port number is the service port number, not the target port.
                          For other resources, destination port might be derived from the referent
                          resource or this field.
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                    required:
                    - name
                    type: object
                    x-kubernetes-validations:
                    - message: Must have port for Service reference
                      rule: '(size(self.group) == 0 && self.kind == ''Service'') ?
                        has(self.port) : true'
                  contextExtensions:
                    additionalProperties:
                      description: ContextExtension is a value for a gRPC authorization
                        service.
                      maxLength: 4096
                      type: string
                    description: Values that every gRPC check has in attributes.context_extensions.
                    maxProperties: 32
                    type: object
                  identityHeaders:
                    description: |-
                      Headers that the service may set for the backend. The client's values are removed, except
                      that of Authorization.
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
                  method:
                    description: Method of every HTTP check. If absent, a check has
                      the method of the client's request.
                    enum:
                    - GET
                    - HEAD
                    - POST
                    type: string
                  path:
                    description: Path and query of every HTTP check. If absent, a
                      check has the path of the client's request.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*(\?[!$-~]*)?$
                    type: string
                  pathPrefix:
                    description: Prefix for the path of the client's request in an
                      HTTP check. It may have a query, as in /check?path=.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*(\?[!$-~]*)?$
                    type: string
                  protocol:
                    description: HTTP, or GRPC for the service envoy.service.auth.v3.Authorization.
                    enum:
                    - HTTP
                    - GRPC
                    type: string
                  replaceCookies:
                    description: |-
                      Replaces the client's cookies with the Cookie header of the service's response. Without that header, the
                      backend gets no cookies.
                    type: boolean
                  requestHeaders:
                    description: |-
                      Headers of the client to include in an HTTP check, in addition to Host, Authorization, Cookie and
                      the forwarding headers. A gRPC check includes all headers.
                    items:
                      description: AuthHeaderName is the name of an HTTP header.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  setHeaders:
                    description: Further headers of an HTTP check. They replace those
                      of the client and the proxy. The backend does not get them.
                    items:
                      description: ExternalAuthHeader is a header of an HTTP check.
                      properties:
                        name:
                          description: Name of the header. Host, hop-by-hop headers
                            and the proxy's own headers are reserved.
                          maxLength: 64
                          pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                          type: string
                        value:
                          description: |-
                            Value of the header. It may use the variables of signInURL, $remote_addr, $http_NAME for a request header
                            and $cookie_NAME. If the result is empty, the check lacks the header.
                          maxLength: 4096
                          pattern: ^[ -~]*$
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 32
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                  signInParameter:
                    description: Query parameter of signInURL that holds the request's
                      URL. Default rd.
                    maxLength: 64
                    pattern: ^[!-~]+$
                    type: string
                  signInURL:
                    description: |-
                      URL or path to which the client is redirected if the service responds with 401. It gets the request's URL
                      in signInParameter, unless it has that parameter. It may use $scheme, $host, $http_host, $request_method,
                      $request_uri and $escaped_request_uri.
                    maxLength: 1024
                    pattern: ^[!$-~]+$
                    type: string
                  timeoutMilliseconds:
                    description: Milliseconds to wait for the service before responding
                      with 503. Default 2000.
                    format: int32
                    maximum: 60000
                    minimum: 1
                    type: integer
                  url:
                    description: |-
                      URL of every HTTP check, which then has this URL's Host header. Without backendRef, proxies connect to its
                      host, if the Gateway allows external names.
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                required:
                - protocol
                type: object
                x-kubernetes-validations:
                - message: path, pathPrefix and requestHeaders require protocol HTTP
                  rule: self.protocol == 'HTTP' || !(has(self.path) || has(self.pathPrefix)
                    || has(self.requestHeaders))
                - message: url, method, allRequestHeaders, allowAny2xx, signInURL
                    and allowPreflights require protocol HTTP
                  rule: self.protocol == 'HTTP' || !(has(self.url) || has(self.method)
                    || has(self.allRequestHeaders) || has(self.allowAny2xx) || has(self.signInURL)
                    || has(self.allowPreflights))
                - message: set at most one of path, pathPrefix and url
                  rule: '[has(self.path), has(self.pathPrefix), has(self.url)].filter(set,
                    set).size() <= 1'
                - message: set backendRef, url or both
                  rule: has(self.backendRef) || has(self.url)
                - message: setHeaders and replaceCookies require protocol HTTP
                  rule: self.protocol == 'HTTP' || !(has(self.setHeaders) || has(self.replaceCookies))
                - message: signInParameter requires signInURL
                  rule: has(self.signInURL) || !has(self.signInParameter)
                - message: contextExtensions requires protocol GRPC
                  rule: self.protocol == 'GRPC' || !has(self.contextExtensions)
              jwt:
                description: Requires a JSON Web Token.
                properties:
                  allowPreflights:
                    description: Passes CORS preflight requests to the backend without
                      this check. Browsers send them without credentials.
                    type: boolean
                  claimHeaders:
                    description: Claims to pass to the backend in headers. The client's
                      values are removed.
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
                    description: Issuers to trust. A token of any one of them is enough.
                    items:
                      description: JWTProvider is an issuer of tokens.
                      properties:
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
                          description: |-
                            Service that serves discoveryURL. If absent, proxies connect to the URL's host, if the Gateway allows
                            external names.
                          properties:
                            group:
                              default: ""
                              description: |-
                                Group is the group of the referent. For example, "gateway.networking.k8s.io".
                                When unspecified or empty string, core API group is inferred.
                              maxLength: 253
                              pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                              type: string
                            kind:
                              default: Service
                              description: |-
                                Kind is the Kubernetes resource kind of the referent. For example
                                "Service".

                                Defaults to "Service" when not specified.

                                ExternalName services can refer to CNAME DNS records that may live
                                outside of the cluster and as such are difficult to reason about in
                                terms of conformance. They also may not be safe to forward to (see
                                CVE-2021-25740 for more information). Implementations SHOULD NOT
                                support ExternalName Services.

                                Support: Core (Services with a type other than ExternalName)

                                Support: Implementation-specific (Services with type ExternalName)
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                              type: string
                            name:
                              description: Name is the name of the referent.
                              maxLength: 253
                              minLength: 1
                              type: string
                            namespace:
                              description: |-
                                Namespace is the namespace of the backend. When unspecified, the local
                                namespace is inferred.

                                Note that when a namespace different than the local namespace is specified,
                                a ReferenceGrant object is required in the referent namespace to allow that
                                namespace's owner to accept the reference. See the ReferenceGrant
                                documentation for details.

                                Support: Core
                              maxLength: 63
                              minLength: 1
                              pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                              type: string
                            port:
                              description: |-
                                Port specifies the destination port number to use for this resource.
                                Port is required when the referent is a Kubernetes Service. In this
                                case, the port number is the service port number, not the target port.
                                For other resources, destination port might be derived from the referent
                                resource or this field.
                              format: int32
                              maximum: 65535
                              minimum: 1
                              type: integer
                          required:
                          - name
                          type: object
                          x-kubernetes-validations:
                          - message: Must have port for Service reference
                            rule: '(size(self.group) == 0 && self.kind == ''Service'')
                              ? has(self.port) : true'
                        discoveryURL:
                          description: |-
                            URL of the issuer's metadata. Default: the issuer, followed by /.well-known/openid-configuration. Proxies
                            send requests for the issuer's scheme, host and port to those of this URL.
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
                            configMapRef:
                              description: ConfigMap whose entry jwks holds the key
                                set.
                              properties:
                                name:
                                  description: Name of the object.
                                  maxLength: 253
                                  minLength: 1
                                  type: string
                              required:
                              - name
                              type: object
                            inline:
                              description: The key set as JSON.
                              maxLength: 65536
                              minLength: 1
                              type: string
                            remote:
                              description: Endpoint from which each proxy fetches
                                the key set.
                              properties:
                                backendRef:
                                  description: |-
                                    Service to connect to. A Service in another namespace needs a ReferenceGrant. If absent, proxies connect
                                    to the URL's host, if the Gateway allows external names.
                                  properties:
                                    group:
                                      default: ""
                                      description: |-
                                        Group is the group of the referent. For example, "gateway.networking.k8s.io".
                                        When unspecified or empty string, core API group is inferred.
                                      maxLength: 253
                                      pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                      type: string
                                    kind:
                                      default: Service
                                      description: |-
                                        Kind is the Kubernetes resource kind of the referent. For example
                                        "Service".

                                        Defaults to "Service" when not specified.

                                        ExternalName services can refer to CNAME DNS records that may live
                                        outside of the cluster and as such are difficult to reason about in
                                        terms of conformance. They also may not be safe to forward to (see
                                        CVE-2021-25740 for more information). Implementations SHOULD NOT
                                        support ExternalName Services.

                                        Support: Core (Services with a type other than ExternalName)

                                        Support: Implementation-specific (Services with type ExternalName)
                                      maxLength: 63
                                      minLength: 1
                                      pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                      type: string
                                    name:
                                      description: Name is the name of the referent.
                                      maxLength: 253
                                      minLength: 1
                                      type: string
                                    namespace:
                                      description: |-
                                        Namespace is the namespace of the backend. When unspecified, the local
                                        namespace is inferred.

                                        Note that when a namespace different than the local namespace is specified,
                                        a ReferenceGrant object is required in the referent namespace to allow that
                                        namespace's owner to accept the reference. See the ReferenceGrant
                                        documentation for details.

                                        Support: Core
                                      maxLength: 63
                                      minLength: 1
                                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                      type: string
                                    port:
                                      description: |-
                                        Port specifies the destination port number to use for this resource.
                                        Port is required when the referent is a Kubernetes Service. In this
                                        case, the port number is the service port number, not the target port.
                                        For other resources, destination port might be derived from the referent
                                        resource or this field.
                                      format: int32
                                      maximum: 65535
                                      minimum: 1
                                      type: integer
                                  required:
                                  - name
                                  type: object
                                  x-kubernetes-validations:
                                  - message: Must have port for Service reference
                                    rule: '(size(self.group) == 0 && self.kind ==
                                      ''Service'') ? has(self.port) : true'
                                url:
                                  description: Supplies the Host header and the path.
                                    With https, the Service needs a BackendTLSPolicy.
                                  maxLength: 1024
                                  pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                                  type: string
                              required:
                              - url
                              type: object
                          type: object
                          x-kubernetes-validations:
                          - message: set exactly one of inline, configMapRef and remote
                            rule: '[has(self.inline), has(self.configMapRef), has(self.remote)].exists_one(set,
                              set)'
                      required:
                      - issuer
                      type: object
                    maxItems: 4
                    minItems: 1
                    type: array
                    x-kubernetes-list-map-keys:
                    - issuer
                    x-kubernetes-list-type: map
                  requiredClaims:
                    description: Claims that a token must all have. Other tokens get
                      403.
                    items:
                      description: JWTRequiredClaim is a condition on one claim.
                      properties:
                        claim:
                          description: Name of the claim, or a JSON Pointer such as
                            /realm_access/roles.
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
                          description: The claim must equal one of these values or,
                            if it is a list, contain one.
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
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - providers
                type: object
                x-kubernetes-validations:
                - message: set at most one of fromHeader and fromCookie
                  rule: '!(has(self.fromHeader) && has(self.fromCookie))'
              merge:
                description: Keeps the settings of less specific policies that this
                  policy does not set. By default, it replaces them all.
                type: boolean
              oidc:
                description: Requires a browser login at an OpenID Connect provider.
                properties:
                  allowPreflights:
                    description: Passes CORS preflight requests to the backend without
                      this check. Browsers send them without credentials.
                    type: boolean
                  authorizationEndpoint:
                    description: URL to which browsers are redirected to log in.
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                  authorizationParameters:
                    additionalProperties:
                      description: JWTValue is the value of a claim.
                      maxLength: 256
                      minLength: 1
                      type: string
                    description: Further query parameters for the authorization endpoint,
                      such as audience or access_type.
                    maxProperties: 16
                    type: object
                  backendRef:
                    description: |-
                      Service that serves discoveryURL. If absent, proxies connect to the URL's host, if the Gateway allows
                      external names.
                    properties:
                      group:
                        default: ""
                        description: |-
                          Group is the group of the referent. For example, "gateway.networking.k8s.io".
                          When unspecified or empty string, core API group is inferred.
                        maxLength: 253
                        pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                        type: string
                      kind:
                        default: Service
                        description: |-
                          Kind is the Kubernetes resource kind of the referent. For example
                          "Service".

                          Defaults to "Service" when not specified.

                          ExternalName services can refer to CNAME DNS records that may live
                          outside of the cluster and as such are difficult to reason about in
                          terms of conformance. They also may not be safe to forward to (see
                          CVE-2021-25740 for more information). Implementations SHOULD NOT
                          support ExternalName Services.

                          Support: Core (Services with a type other than ExternalName)

                          Support: Implementation-specific (Services with type ExternalName)
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                        type: string
                      name:
                        description: Name is the name of the referent.
                        maxLength: 253
                        minLength: 1
                        type: string
                      namespace:
                        description: |-
                          Namespace is the namespace of the backend. When unspecified, the local
                          namespace is inferred.

                          Note that when a namespace different than the local namespace is specified,
                          a ReferenceGrant object is required in the referent namespace to allow that
                          namespace's owner to accept the reference. See the ReferenceGrant
                          documentation for details.

                          Support: Core
                        maxLength: 63
                        minLength: 1
                        pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                        type: string
                      port:
                        description: |-
                          Port specifies the destination port number to use for this resource.
                          Port is required when the referent is a Kubernetes Service. In this
                          case, the port number is the service port number, not the target port.
                          For other resources, destination port might be derived from the referent
                          resource or this field.
                        format: int32
                        maximum: 65535
                        minimum: 1
                        type: integer
                    required:
                    - name
                    type: object
                    x-kubernetes-validations:
                    - message: Must have port for Service reference
                      rule: '(size(self.group) == 0 && self.kind == ''Service'') ?
                        has(self.port) : true'
                  claimHeaders:
                    description: Claims to pass to the backend in headers. The client's
                      values are removed.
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
                  clientAuthentication:
                    description: Whether the client secret is sent in the Authorization
                      header or in the body. Default Basic.
                    enum:
                    - Basic
                    - Post
                    type: string
                  clientID:
                    description: ID of the client at the provider.
                    maxLength: 256
                    minLength: 1
                    type: string
                  cookieDomain:
                    description: Domain whose hosts share the sessions of this policy.
                      By default, a session is for one host.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  discoveryURL:
                    description: |-
                      URL of the issuer's metadata. Default: the issuer, followed by /.well-known/openid-configuration. Proxies
                      send requests for the issuer's scheme, host and port to those of this URL.
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                  endSessionEndpoint:
                    description: URL to which browsers are redirected to log out of
                      the provider.
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                  forwardAccessToken:
                    description: 'Passes the access token to the backend as "Authorization:
                      Bearer".'
                    type: boolean
                  forwardTokenCookies:
                    description: Passes the ID token and the access token to the backend
                      in cookies. Default true.
                    type: boolean
                  issuer:
                    description: Value of the iss claim in ID tokens.
                    maxLength: 256
                    minLength: 1
                    type: string
                  keys:
                    description: Public keys that verify ID tokens.
                    properties:
                      configMapRef:
                        description: ConfigMap whose entry jwks holds the key set.
                        properties:
                          name:
                            description: Name of the object.
                            maxLength: 253
                            minLength: 1
                            type: string
                        required:
                        - name
                        type: object
                      inline:
                        description: The key set as JSON.
                        maxLength: 65536
                        minLength: 1
                        type: string
                      remote:
                        description: Endpoint from which each proxy fetches the key
                          set.
                        properties:
                          backendRef:
                            description: |-
                              Service to connect to. A Service in another namespace needs a ReferenceGrant. If absent, proxies connect
                              to the URL's host, if the Gateway allows external names.
                            properties:
                              group:
                                default: ""
                                description: |-
                                  Group is the group of the referent. For example, "gateway.networking.k8s.io".
                                  When unspecified or empty string, core API group is inferred.
                                maxLength: 253
                                pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                                type: string
                              kind:
                                default: Service
                                description: |-
                                  Kind is the Kubernetes resource kind of the referent. For example
                                  "Service".

                                  Defaults to "Service" when not specified.

                                  ExternalName services can refer to CNAME DNS records that may live
                                  outside of the cluster and as such are difficult to reason about in
                                  terms of conformance. They also may not be safe to forward to (see
                                  CVE-2021-25740 for more information). Implementations SHOULD NOT
                                  support ExternalName Services.

                                  Support: Core (Services with a type other than ExternalName)

                                  Support: Implementation-specific (Services with type ExternalName)
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                                type: string
                              name:
                                description: Name is the name of the referent.
                                maxLength: 253
                                minLength: 1
                                type: string
                              namespace:
                                description: |-
                                  Namespace is the namespace of the backend. When unspecified, the local
                                  namespace is inferred.

                                  Note that when a namespace different than the local namespace is specified,
                                  a ReferenceGrant object is required in the referent namespace to allow that
                                  namespace's owner to accept the reference. See the ReferenceGrant
                                  documentation for details.

                                  Support: Core
                                maxLength: 63
                                minLength: 1
                                pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                type: string
                              port:
                                description: |-
                                  Port specifies the destination port number to use for this resource.
                                  Port is required when the referent is a Kubernetes Service. In this
                                  case, the port number is the service port number, not the target port.
                                  For other resources, destination port might be derived from the referent
                                  resource or this field.
                                format: int32
                                maximum: 65535
                                minimum: 1
                                type: integer
                            required:
                            - name
                            type: object
                            x-kubernetes-validations:
                            - message: Must have port for Service reference
                              rule: '(size(self.group) == 0 && self.kind == ''Service'')
                                ? has(self.port) : true'
                          url:
                            description: Supplies the Host header and the path. With
                              https, the Service needs a BackendTLSPolicy.
                            maxLength: 1024
                            pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                            type: string
                        required:
                        - url
                        type: object
                    type: object
                    x-kubernetes-validations:
                    - message: set exactly one of inline, configMapRef and remote
                      rule: '[has(self.inline), has(self.configMapRef), has(self.remote)].exists_one(set,
                        set)'
                  logoutPath:
                    description: Path that ends the session. Default /oauth2/logout.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*$
                    type: string
                  postLogoutURL:
                    description: 'URL at which a logout ends. Default: the path /
                      of the request''s host.'
                    maxLength: 1024
                    pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                    type: string
                  preserveAuthorization:
                    description: Passes the client's own Authorization header to the
                      backend, unchecked. By default, it is removed.
                    type: boolean
                  redirectPath:
                    description: Path to which the provider returns the browser. Default
                      /oauth2/callback.
                    maxLength: 256
                    pattern: ^/[-A-Za-z0-9._~/]*$
                    type: string
                  redirectScheme:
                    description: |-
                      Scheme that browsers use, if it is not that of their requests to the proxy. Set https if TLS ends at a layer 4
                      load balancer.
                    enum:
                    - http
                    - https
                    type: string
                  requiredClaims:
                    description: Claims that a token must all have. Other tokens get
                      403.
                    items:
                      description: JWTRequiredClaim is a condition on one claim.
                      properties:
                        claim:
                          description: Name of the claim, or a JSON Pointer such as
                            /realm_access/roles.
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
                          description: The claim must equal one of these values or,
                            if it is a list, contain one.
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
                    type: array
                    x-kubernetes-list-type: atomic
                  scopes:
                    description: Scopes to request in addition to openid.
                    items:
                      description: OIDCScope is an OAuth scope (RFC 6749, 3.3).
                      maxLength: 256
                      pattern: ^[!#-\[\]-~]+$
                      type: string
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                  secretRef:
                    description: Secret whose entry client-secret holds the client
                      secret.
                    properties:
                      name:
                        description: Name of the object.
                        maxLength: 253
                        minLength: 1
                        type: string
                    required:
                    - name
                    type: object
                  tokenEndpoint:
                    description: Endpoint at which proxies obtain tokens.
                    properties:
                      backendRef:
                        description: |-
                          Service to connect to. A Service in another namespace needs a ReferenceGrant. If absent, proxies connect
                          to the URL's host, if the Gateway allows external names.
                        properties:
                          group:
                            default: ""
                            description: |-
                              Group is the group of the referent. For example, "gateway.networking.k8s.io".
                              When unspecified or empty string, core API group is inferred.
                            maxLength: 253
                            pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                            type: string
                          kind:
                            default: Service
                            description: |-
                              Kind is the Kubernetes resource kind of the referent. For example
                              "Service".

                              Defaults to "Service" when not specified.

                              ExternalName services can refer to CNAME DNS records that may live
                              outside of the cluster and as such are difficult to reason about in
                              terms of conformance. They also may not be safe to forward to (see
                              CVE-2021-25740 for more information). Implementations SHOULD NOT
                              support ExternalName Services.

                              Support: Core (Services with a type other than ExternalName)

                              Support: Implementation-specific (Services with type ExternalName)
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                            type: string
                          name:
                            description: Name is the name of the referent.
                            maxLength: 253
                            minLength: 1
                            type: string
                          namespace:
                            description: |-
                              Namespace is the namespace of the backend. When unspecified, the local
                              namespace is inferred.

                              Note that when a namespace different than the local namespace is specified,
                              a ReferenceGrant object is required in the referent namespace to allow that
                              namespace's owner to accept the reference. See the ReferenceGrant
                              documentation for details.

                              Support: Core
                            maxLength: 63
                            minLength: 1
                            pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                            type: string
                          port:
                            description: |-
                              Port specifies the destination port number to use for this resource.
                              Port is required when the referent is a Kubernetes Service. In this
                              case, the port number is the service port number, not the target port.
                              For other resources, destination port might be derived from the referent
                              resource or this field.
                            format: int32
                            maximum: 65535
                            minimum: 1
                            type: integer
                        required:
                        - name
                        type: object
                        x-kubernetes-validations:
                        - message: Must have port for Service reference
                          rule: '(size(self.group) == 0 && self.kind == ''Service'')
                            ? has(self.port) : true'
                      url:
                        description: Supplies the Host header and the path. With https,
                          the Service needs a BackendTLSPolicy.
                        maxLength: 1024
                        pattern: ^https?://[-A-Za-z0-9.:\[\]]+([/?][!$-~]*)?$
                        type: string
                    required:
                    - url
                    type: object
                required:
                - clientID
                - issuer
                - secretRef
                type: object
              public:
                description: Allows every request. Use it to exempt a target from
                  a less specific policy that is not binding.
                type: boolean
              satisfy:
                description: |-
                  With Any, a request needs to pass only one of this policy's checks. clientIP.deny, and the checks of
                  binding and merged policies, still apply. Default All.
                enum:
                - All
                - Any
                type: string
              targetRefs:
                description: |-
                  Gateways, ListenerSets, HTTPRoutes or GRPCRoutes in the policy's namespace. sectionName selects one
                  listener or rule.
                items:
                  description: |-
                    LocalPolicyTargetReferenceWithSectionName identifies an API object to apply a
                    direct policy to. This should be used as part of Policy resources that can
                    target single resources. For more information on how this policy attachment
                    mode works, and a sample Policy resource, refer to the policy attachment
                    documentation for Gateway API.

                    Note: This should only be used for direct policy attachment when references
                    to SectionName are actually needed. In all other cases,
                    LocalPolicyTargetReference should be used.
                  properties:
                    group:
                      description: Group is the group of the target resource.
                      maxLength: 253
                      pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    kind:
                      description: Kind is kind of the target resource.
                      maxLength: 63
                      minLength: 1
                      pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                      type: string
                    name:
                      description: Name is the name of the target resource.
                      maxLength: 253
                      minLength: 1
                      type: string
                    sectionName:
                      description: |-
                        SectionName is the name of a section within the target resource. When
                        unspecified, this targetRef targets the entire resource. In the following
                        resources, SectionName is interpreted as the following:

                        * Gateway: Listener name
                        * HTTPRoute: HTTPRouteRule name
                        * Service: Port name

                        If a SectionName is specified, but does not exist on the targeted object,
                        the Policy must fail to attach, and the policy implementation should record
                        a `ResolvedRefs` or similar Condition in the Policy's status.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                  required:
                  - group
                  - kind
                  - name
                  type: object
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
                x-kubernetes-validations:
                - message: each target must be a Gateway, ListenerSet, HTTPRoute or
                    GRPCRoute of group gateway.networking.k8s.io
                  rule: self.all(t, t.group == 'gateway.networking.k8s.io' && t.kind
                    in ['Gateway', 'ListenerSet', 'HTTPRoute', 'GRPCRoute'])
            required:
            - targetRefs
            type: object
            x-kubernetes-validations:
            - message: 'set either public: true, or at least one of clientIP, basic,
                apiKey, jwt, oidc and external'
              rule: (has(self.public) && self.public) != (has(self.clientIP) || has(self.basic)
                || has(self.apiKey) || has(self.jwt) || has(self.oidc) || has(self.external))
            - message: basic cannot be combined with jwt or oidc
              rule: '!(has(self.basic) && (has(self.jwt) || has(self.oidc)))'
            - message: apiKey cannot be combined with basic, jwt or oidc
              rule: '!(has(self.apiKey) && (has(self.basic) || has(self.jwt) || has(self.oidc)))'
            - message: 'public: true cannot be combined with binding or merge'
              rule: '!(has(self.public) && self.public && (has(self.binding) && self.binding
                || has(self.merge) && self.merge))'
            - message: 'satisfy: Any supports only clientIP, basic, apiKey, jwt, and
                external with protocol HTTP'
              rule: '!has(self.satisfy) || self.satisfy != ''Any'' || !(has(self.oidc)
                || has(self.external) && self.external.protocol != ''HTTP'')'
            - message: 'with satisfy: Any, clientIP.allow must list the clients that
                need no credentials'
              rule: '!has(self.satisfy) || self.satisfy != ''Any'' || !has(self.clientIP)
                || has(self.clientIP.allow)'
          status:
            description: |-
              PolicyStatus defines the common attributes that all Policies should include within
              their status.
            properties:
              ancestors:
                description: |-
                  Ancestors is a list of ancestor resources (usually Gateways) that are
                  associated with the policy, and the status of the policy with respect to
                  each ancestor. When this policy attaches to a parent, the controller that
                  manages the parent and the ancestors MUST add an entry to this list when
                  the controller first sees the policy and SHOULD update the entry as
                  appropriate when the relevant ancestor is modified.

                  Note that choosing the relevant ancestor is left to the Policy designers;
                  an important part of Policy design is designing the right object level at
                  which to namespace this status.

                  Note also that implementations MUST ONLY populate ancestor status for
                  the Ancestor resources they are responsible for. Implementations MUST
                  use the ControllerName field to uniquely identify the entries in this list
                  that they are responsible for.

                  Note that to achieve this, the list of PolicyAncestorStatus structs
                  MUST be treated as a map with a composite key, made up of the AncestorRef
                  and ControllerName fields combined.

                  A maximum of 16 ancestors will be represented in this list. An empty list
                  means the Policy is not relevant for any ancestors.

                  If this slice is full, implementations MUST NOT add further entries.
                  Instead they MUST consider the policy unimplementable and signal that
                  on any related resources such as the ancestor that would be referenced
                  here. For example, if this list was full on BackendTLSPolicy, no
                  additional Gateways would be able to reference the Service targeted by
                  the BackendTLSPolicy.
                items:
                  description: |-
                    PolicyAncestorStatus describes the status of a route with respect to an
                    associated Ancestor.

                    Ancestors refer to objects that are either the Target of a policy or above it
                    in terms of object hierarchy. For example, if a policy targets a Service, the
                    Policy's Ancestors are, in order, the Service, the HTTPRoute, the Gateway, and
                    the GatewayClass. Almost always, in this hierarchy, the Gateway will be the most
                    useful object to place Policy status on, so we recommend that implementations
                    SHOULD use Gateway as the PolicyAncestorStatus object unless the designers
                    have a _very_ good reason otherwise.

                    In the context of policy attachment, the Ancestor is used to distinguish which
                    resource results in a distinct application of this policy. For example, if a policy
                    targets a Service, it may have a distinct result per attached Gateway.

                    Policies targeting the same resource may have different effects depending on the
                    ancestors of those resources. For example, different Gateways targeting the same
                    Service may have different capabilities, especially if they have different underlying
                    implementations.

                    For example, in BackendTLSPolicy, the Policy attaches to a Service that is
                    used as a backend in a HTTPRoute that is itself attached to a Gateway.
                    In this case, the relevant object for status is the Gateway, and that is the
                    ancestor object referred to in this status.

                    Note that a parent is also an ancestor, so for objects where the parent is the
                    relevant object for status, this struct SHOULD still be used.

                    This struct is intended to be used in a slice that's effectively a map,
                    with a composite key made up of the AncestorRef and the ControllerName.
                  properties:
                    ancestorRef:
                      description: |-
                        AncestorRef corresponds with a ParentRef in the spec that this
                        PolicyAncestorStatus struct describes the status of.
                      properties:
                        group:
                          default: gateway.networking.k8s.io
                          description: |-
                            Group is the group of the referent.
                            When unspecified, "gateway.networking.k8s.io" is inferred.
                            To set the core API group (such as for a "Service" kind referent),
                            Group must be explicitly set to "" (empty string).

                            Support: Core
                          maxLength: 253
                          pattern: ^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                        kind:
                          default: Gateway
                          description: |-
                            Kind is kind of the referent.

                            There are two kinds of parent resources with "Core" support:

                            * Gateway (Gateway conformance profile)
                            * Service (Mesh conformance profile, ClusterIP Services only)

                            Support for other resources is Implementation-Specific.
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-zA-Z]([-a-zA-Z0-9]*[a-zA-Z0-9])?$
                          type: string
                        name:
                          description: |-
                            Name is the name of the referent.

                            Support: Core
                          maxLength: 253
                          minLength: 1
                          type: string
                        namespace:
                          description: |-
                            Namespace is the namespace of the referent. When unspecified, this refers
                            to the local namespace of the Route.

                            Note that there are specific rules for ParentRefs which cross namespace
                            boundaries. Cross-namespace references are only valid if they are explicitly
                            allowed by something in the namespace they are referring to. For example:
                            Gateway has the AllowedRoutes field, and ReferenceGrant provides a
                            generic way to enable any other kind of cross-namespace reference.

                            <gateway:experimental:description>
                            ParentRefs from a Route to a Service in the same namespace are "producer"
                            routes, which apply default routing rules to inbound connections from
                            any namespace to the Service.

                            ParentRefs from a Route to a Service in a different namespace are
                            "consumer" routes, and these routing rules are only applied to outbound
                            connections originating from the same namespace as the Route, for which
                            the intended destination of the connections are a Service targeted as a
                            ParentRef of the Route.
                            </gateway:experimental:description>

                            Support: Core
                          maxLength: 63
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                          type: string
                        port:
                          description: |-
                            Port is the network port this Route targets. It can be interpreted
                            differently based on the type of parent resource.

                            When the parent resource is a Gateway, this targets all listeners
                            listening on the specified port that also support this kind of Route(and
                            select this Route). It's not recommended to set `Port` unless the
                            networking behaviors specified in a Route must apply to a specific port
                            as opposed to a listener(s) whose port(s) may be changed. When both Port
                            and SectionName are specified, the name and port of the selected listener
                            must match both specified values.

                            <gateway:experimental:description>
                            When the parent resource is a Service, this targets a specific port in the
                            Service spec. When both Port (experimental) and SectionName are specified,
                            the name and port of the selected port must match both specified values.
                            </gateway:experimental:description>

                            Implementations MAY choose to support other parent resources.
                            Implementations supporting other types of parent resources MUST clearly
                            document how/if Port is interpreted.

                            For the purpose of status, an attachment is considered successful as
                            long as the parent resource accepts it partially. For example, Gateway
                            listeners can restrict which Routes can attach to them by Route kind,
                            namespace, or hostname. If 1 of 2 Gateway listeners accept attachment
                            from the referencing Route, the Route MUST be considered successfully
                            attached. If no Gateway listeners accept attachment from this Route,
                            the Route MUST be considered detached from the Gateway.

                            Support: Extended
                          format: int32
                          maximum: 65535
                          minimum: 1
                          type: integer
                        sectionName:
                          description: |-
                            SectionName is the name of a section within the target resource. In the
                            following resources, SectionName is interpreted as the following:

                            * Gateway: Listener name. When both Port (experimental) and SectionName
                            are specified, the name and port of the selected listener must match
                            both specified values.
                            * Service: Port name. When both Port (experimental) and SectionName
                            are specified, the name and port of the selected listener must match
                            both specified values.

                            Implementations MAY choose to support attaching Routes to other resources.
                            If that is the case, they MUST clearly document how SectionName is
                            interpreted.

                            When unspecified (empty string), this will reference the entire resource.
                            For the purpose of status, an attachment is considered successful if at
                            least one section in the parent resource accepts it. For example, Gateway
                            listeners can restrict which Routes can attach to them by Route kind,
                            namespace, or hostname. If 1 of 2 Gateway listeners accept attachment from
                            the referencing Route, the Route MUST be considered successfully
                            attached. If no Gateway listeners accept attachment from this Route, the
                            Route MUST be considered detached from the Gateway.

                            Support: Core
                          maxLength: 253
                          minLength: 1
                          pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                          type: string
                      required:
                      - name
                      type: object
                    conditions:
                      description: |-
                        Conditions describes the status of the Policy with respect to the given Ancestor.

                        <gateway:util:excludeFromCRD>

                        Notes for implementors:

                        Conditions are a listType `map`, which means that they function like a
                        map with a key of the `type` field _in the k8s apiserver_.

                        This means that implementations must obey some rules when updating this
                        section.

                        * Implementations MUST perform a read-modify-write cycle on this field
                          before modifying it. That is, when modifying this field, implementations
                          must be confident they have fetched the most recent version of this field,
                          and ensure that changes they make are on that recent version.
                        * Implementations MUST NOT remove or reorder Conditions that they are not
                          directly responsible for. For example, if an implementation sees a Condition
                          with type `special.io/SomeField`, it MUST NOT remove, change or update that
                          Condition.
                        * Implementations MUST always _merge_ changes into Conditions of the same Type,
                          rather than creating more than one Condition of the same Type.
                        * Implementations MUST always update the `observedGeneration` field of the
                          Condition to the `metadata.generation` of the Gateway at the time of update creation.
                        * If the `observedGeneration` of a Condition is _greater than_ the value the
                          implementation knows about, then it MUST NOT perform the update on that Condition,
                          but must wait for a future reconciliation and status update. (The assumption is that
                          the implementation's copy of the object is stale and an update will be re-triggered
                          if relevant.)

                        </gateway:util:excludeFromCRD>
                      items:
                        description: Condition contains details for one aspect of
                          the current state of this API Resource.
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
                            description: status of the condition, one of True, False,
                              Unknown.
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
                      maxItems: 8
                      minItems: 1
                      type: array
                      x-kubernetes-list-map-keys:
                      - type
                      x-kubernetes-list-type: map
                    controllerName:
                      description: |-
                        ControllerName is a domain/path string that indicates the name of the
                        controller that wrote this status. This corresponds with the
                        controllerName field on GatewayClass.

                        Example: "example.net/gateway-controller".

                        The format of this field is DOMAIN "/" PATH, where DOMAIN and PATH are
                        valid Kubernetes names
                        (https://kubernetes.io/docs/concepts/overview/working-with-objects/names/#names).

                        Controllers MUST populate this field when writing status. Controllers should ensure that
                        entries to status populated with their ControllerName are cleaned up when they are no
                        longer necessary.
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*\/[A-Za-z0-9\/\-._~%!$&'()*+,;=:]+$
                      type: string
                  required:
                  - ancestorRef
                  - conditions
                  - controllerName
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
            required:
            - ancestors
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
