---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  labels:
    gateway.networking.k8s.io/policy: Inherited
  name: trafficpolicies.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: TrafficPolicy
    listKind: TrafficPolicyList
    plural: trafficpolicies
    singular: trafficpolicy
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.targetRefs[0].name
      name: Target
      type: string
    - jsonPath: .status.ancestors[0].conditions[?(@.type=="Accepted")].status
      name: Accepted
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: |-
          TrafficPolicy configures limits, timeouts, rewrites, responses and backend connections for HTTP and gRPC
          requests on Gateways. By default, each rule uses only the most specific policy that targets it.
          It also configures the backend connections of TCPRoutes, TLSRoutes and Services in the mesh.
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
            description: Targets of the policy, and the settings for their requests.
            properties:
              backendTLS:
                description: |-
                  TLS without verification, for backends that have no BackendTLSPolicy. The Gateway's parameters must set
                  backends.allowUnverifiedTLS.
                properties:
                  insecureSkipVerify:
                    description: Accepts any certificate. Must be true.
                    type: boolean
                    x-kubernetes-validations:
                    - message: must be true; use a BackendTLSPolicy to verify certificates
                      rule: self
                  serverName:
                    description: 'Server name (SNI) to send. Default: the external
                      name of an ExternalName Service, or else none.'
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                required:
                - insecureSkipVerify
                type: object
              binding:
                description: Applies the policy even where a more specific one exists.
                  That policy cannot replace or lift its settings.
                type: boolean
              circuitBreaker:
                description: Limits on the use of each backend by one proxy. A request
                  that exceeds them gets 503.
                properties:
                  maxConnections:
                    description: Open connections. Further requests wait for a connection.
                      Default 65536.
                    format: int32
                    maximum: 65536
                    minimum: 1
                    type: integer
                  maxPendingRequests:
                    description: Requests that wait for a connection. Default 65536.
                    format: int32
                    maximum: 65536
                    minimum: 1
                    type: integer
                  maxRequests:
                    description: Requests in progress, including open WebSockets.
                      Default 65536.
                    format: int32
                    maximum: 65536
                    minimum: 1
                    type: integer
                type: object
              compression:
                description: Compression of responses.
                properties:
                  algorithms:
                    description: Algorithms to offer. The first is used if the client
                      accepts it as much as any other.
                    items:
                      description: CompressionAlgorithm is a content coding.
                      enum:
                      - Gzip
                      - Brotli
                      - Zstd
                      type: string
                    maxItems: 3
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  contentTypes:
                    description: 'Media types to compress, without parameters. Default:
                      common text, JSON, JavaScript, XML, SVG and WebAssembly types.'
                    items:
                      maxLength: 127
                      pattern: ^[a-z0-9][a-z0-9.+_-]*/[a-z0-9][a-z0-9.+_-]*$
                      type: string
                    maxItems: 32
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: set
                  minBytes:
                    description: Smallest Content-Length to compress, in bytes. Default
                      256.
                    format: int32
                    minimum: 0
                    type: integer
                required:
                - algorithms
                type: object
              directResponse:
                description: Response to send instead of calling a backend. AuthPolicies
                  and rate limits apply first.
                properties:
                  body:
                    description: Text of the response, which is sent unchanged.
                    maxLength: 32768
                    type: string
                  contentType:
                    description: Content-Type of body. Default text/plain; charset=utf-8.
                    maxLength: 256
                    minLength: 1
                    type: string
                  statusCode:
                    description: Status of the response. For 300 to 399, use redirects
                      instead.
                    format: int32
                    maximum: 599
                    minimum: 200
                    type: integer
                required:
                - statusCode
                type: object
              errorPages:
                description: Pages for the error responses of HTTPRoutes. The first
                  that lists a status applies.
                items:
                  description: ErrorPage replaces the body of error responses.
                  properties:
                    backendRef:
                      description: Service that supplies the page. If it fails, the
                        client gets body, or else the original response.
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
                    body:
                      description: Text of the response, which is sent unchanged.
                      maxLength: 32768
                      type: string
                    codes:
                      description: Statuses that get the page, whether they come from
                        a backend or from the proxy.
                      items:
                        format: int32
                        maximum: 599
                        minimum: 400
                        type: integer
                      maxItems: 200
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: set
                    contentType:
                      description: Content-Type of body. Default text/plain; charset=utf-8.
                      maxLength: 256
                      minLength: 1
                      type: string
                    path:
                      description: Path to request from backendRef. Default /.
                      maxLength: 1024
                      pattern: ^/[!"$-~]*$
                      type: string
                    statusCode:
                      description: 'Status that the client gets with the page. Default:
                        the original status.'
                      format: int32
                      maximum: 599
                      minimum: 200
                      type: integer
                      x-kubernetes-validations:
                      - message: a response with this status cannot have a body
                        rule: '!(self in [204, 205, 304])'
                  required:
                  - codes
                  type: object
                  x-kubernetes-validations:
                  - message: body or backendRef must be set
                    rule: has(self.body) || has(self.backendRef)
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              grpcWeb:
                description: Lets GRPCRoutes serve gRPC-Web calls.
                properties:
                  allowCredentials:
                    description: Lets those pages send cookies.
                    type: boolean
                  allowOrigins:
                    description: Other origins whose pages may call the route, as
                      in the CORS filter of an HTTPRoute. Default none.
                    items:
                      description: |-
                        The CORSOrigin MUST NOT be a relative URI, and it MUST follow the URI syntax and
                        encoding rules specified in RFC3986.  The CORSOrigin MUST include both a
                        scheme ("http" or "https") and a scheme-specific-part, or it should be a single '*' character.
                        URIs that include an authority MUST include a fully qualified domain name or
                        IP address as the host.
                      maxLength: 253
                      minLength: 1
                      pattern: (^\*$)|(^(http(s)?):\/\/(((\*\.)?([a-zA-Z0-9\-]+\.)*[a-zA-Z0-9-]+|\*)(:([0-9]{1,5}))?)$)
                      type: string
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: set
                  exposeHeaders:
                    description: Response metadata that those pages may read, in addition
                      to the gRPC status.
                    items:
                      description: KeyName is the name of a header, cookie or query
                        parameter.
                      maxLength: 256
                      pattern: ^[A-Za-z0-9_.-]+$
                      type: string
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                type: object
              healthCheck:
                description: Probes that each proxy sends to each endpoint.
                properties:
                  failureThreshold:
                    description: Consecutive failures that take an endpoint out of
                      use. Default 3.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  grpc:
                    description: Use the gRPC health checking protocol. Backends that
                      are reached over HTTP/1.1 are not checked.
                    properties:
                      service:
                        description: 'Service to ask about. Default: the whole server.'
                        maxLength: 256
                        type: string
                    type: object
                  host:
                    description: 'Host header or authority of the probe. Default:
                      the Service''s name, a dot, its namespace and .svc.'
                    maxLength: 253
                    pattern: ^[a-z0-9]([a-z0-9.-]*[a-z0-9])?$
                    type: string
                  http:
                    description: Send a GET request. A status from 200 to 399 passes.
                    properties:
                      path:
                        description: Path to request, with an optional query.
                        maxLength: 1024
                        pattern: ^/[!"$-~]*$
                        type: string
                    required:
                    - path
                    type: object
                  intervalSeconds:
                    description: Seconds between two probes of an endpoint. Default
                      5.
                    format: int32
                    maximum: 3600
                    minimum: 1
                    type: integer
                  successThreshold:
                    description: Consecutive successes that return an endpoint to
                      use. Default 1.
                    format: int32
                    maximum: 100
                    minimum: 1
                    type: integer
                  timeoutSeconds:
                    description: Seconds after which a probe fails. Default 1.
                    format: int32
                    maximum: 5
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: exactly one of http and grpc must be set
                  rule: has(self.http) != has(self.grpc)
              loadBalancer:
                description: Selection of the endpoint within each backend.
                properties:
                  hash:
                    description: Part of the request that selects the endpoint. A
                      request without it goes to a random endpoint.
                    properties:
                      generateCookie:
                        description: Sets the cookie in the response to a request
                          that lacks it.
                        properties:
                          maxAgeSeconds:
                            description: Lifetime of the cookie, in seconds. By default,
                              it lasts until the browser closes.
                            format: int32
                            maximum: 34560000
                            minimum: 1
                            type: integer
                          path:
                            description: Path attribute. Default /.
                            maxLength: 1024
                            pattern: ^/[!-:<-~]*$
                            type: string
                        type: object
                      name:
                        description: Name of the header, cookie or query parameter.
                        maxLength: 256
                        pattern: ^[A-Za-z0-9_.-]+$
                        type: string
                      source:
                        description: Kind of value to hash.
                        enum:
                        - ClientAddress
                        - Header
                        - Cookie
                        - QueryParameter
                        type: string
                    required:
                    - source
                    type: object
                    x-kubernetes-validations:
                    - message: name must be set unless source is ClientAddress
                      rule: has(self.name) == (self.source != 'ClientAddress')
                    - message: generateCookie requires source Cookie
                      rule: '!has(self.generateCookie) || self.source == ''Cookie'''
                  type:
                    description: Algorithm. Without a policy, it is LeastRequest.
                    enum:
                    - LeastRequest
                    - RoundRobin
                    - Random
                    - ConsistentHash
                    type: string
                required:
                - type
                type: object
                x-kubernetes-validations:
                - message: hash must be set if and only if type is ConsistentHash
                  rule: has(self.hash) == (self.type == 'ConsistentHash')
              maxActiveRequestsPerClient:
                description: |-
                  Number of requests, including WebSockets, that one client address may have in progress on all targets together.
                  A further request gets 429. Each proxy counts separately. Default unlimited.
                format: int32
                minimum: 1
                type: integer
              maxRequestBodyKiB:
                description: Size of the largest request body, in KiB. A larger request
                  gets 413. Default unlimited.
                format: int32
                minimum: 1
                type: integer
              merge:
                description: Keeps the settings of less specific policies that this
                  policy does not set. By default, it replaces them all.
                type: boolean
              proxyProtocol:
                description: Starts each backend connection of a TCPRoute or TLSRoute
                  with a PROXY protocol header.
                properties:
                  version:
                    description: V1 is the text format, and V2 is the binary format.
                    enum:
                    - V1
                    - V2
                    type: string
                required:
                - version
                type: object
              rateLimits:
                description: Limits on the request rate. A request that exceeds any
                  of them gets 429. Each proxy counts separately, unless a limit is
                  shared.
                items:
                  description: RateLimit is a token bucket that refills continuously.
                  properties:
                    burst:
                      description: Number of requests to allow at once after a quiet
                        period. Defaults to requests.
                      format: int32
                      minimum: 1
                      type: integer
                    header:
                      description: Name of the header. Requests without it share one
                        limit.
                      maxLength: 256
                      pattern: ^[A-Za-z0-9_.-]+$
                      type: string
                    per:
                      description: |-
                        Requests that share the limit: all those of a route, or those of a route that have the same client address
                        or the same value of a header. Default Route.
                      enum:
                      - Route
                      - ClientAddress
                      - Header
                      type: string
                    requests:
                      description: Number of requests to allow in each unit of time.
                      format: int32
                      minimum: 1
                      type: integer
                    shared:
                      description: |-
                        Whether all proxies of a Gateway share one count, in the installation's Valkey or Redis. While that store is
                        missing or unavailable, each proxy counts separately. Default false.
                      type: boolean
                    unit:
                      description: Unit of time.
                      enum:
                      - Second
                      - Minute
                      - Hour
                      - Day
                      type: string
                  required:
                  - requests
                  - unit
                  type: object
                  x-kubernetes-validations:
                  - message: header must be set if and only if per is Header
                    rule: has(self.header) == (has(self.per) && self.per == 'Header')
                maxItems: 4
                type: array
                x-kubernetes-list-type: atomic
              redirects:
                description: Redirects with capture groups. The first that matches
                  applies, before directResponse and rewrites.
                items:
                  description: Redirect sends the client to another URL if the path
                    matches a regular expression.
                  properties:
                    dropQuery:
                      description: Discards the request's query. By default, it is
                        kept, after any query in path.
                      type: boolean
                    hostname:
                      description: 'Host of the new URL. Default: that of the request.'
                      maxLength: 253
                      minLength: 1
                      pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                      type: string
                    path:
                      description: |-
                        New path, with an optional query. $1 to $9 stand for the pattern's groups, $0 for the whole path, and $$ for
                        a dollar sign.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    pattern:
                      description: RE2 expression that must match the whole path,
                        without the query. The path is not percent-decoded.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    port:
                      description: 'Port of the new URL. Default: the well-known port
                        of scheme if that is set, or else the listener''s port.'
                      format: int32
                      maximum: 65535
                      minimum: 1
                      type: integer
                    scheme:
                      description: 'Scheme of the new URL. Default: that of the request.'
                      enum:
                      - http
                      - https
                      type: string
                    statusCode:
                      description: Status of the response. Default 302.
                      enum:
                      - 301
                      - 302
                      - 303
                      - 307
                      - 308
                      format: int32
                      type: integer
                  required:
                  - path
                  - pattern
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              requestBuffering:
                description: |-
                  Request bodies that the proxy collects before it calls the backend. KnownLength buffers those whose
                  Content-Length is within the Gateway's backends.requestBufferKiB. Full also buffers those without a length, and
                  answers 413 if one exceeds that size. Upgrades and gRPC calls are never buffered. Default Disabled.
                enum:
                - Disabled
                - KnownLength
                - Full
                type: string
              retry:
                description: Retries for rules without a retry field.
                properties:
                  attempts:
                    description: Number of retries after the first attempt. 0 disables
                      all retries. Default 2.
                    format: int32
                    maximum: 20
                    minimum: 0
                    type: integer
                  backoff:
                    description: Average wait before a retry, such as 100ms. Default
                      none.
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: use whole numbers with the unit h, m, s or ms, such
                        as 30s or 1500ms
                      rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                  codes:
                    description: |-
                      Response statuses to retry, by default for all methods. Failed connections are always retried. Resets and attempts that
                      time out are retried for idempotent methods.
                    items:
                      format: int32
                      maximum: 599
                      minimum: 400
                      type: integer
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  codesOnlyIfIdempotent:
                    description: Limits codes to the methods GET, HEAD, OPTIONS, TRACE,
                      PUT and DELETE. Default false.
                    type: boolean
                type: object
              retryNonIdempotent:
                description: |-
                  Lets the retry of a rule or policy repeat a POST, PATCH or gRPC call after a reset or an attempt that timed out.
                  The backend may then process the request more than once. Default false.
                type: boolean
              rewrites:
                description: Path rewrites with capture groups. The first that matches
                  applies, in place of a rule's own path rewrite.
                items:
                  description: Rewrite replaces the paths that match a regular expression.
                  properties:
                    dropQuery:
                      description: Discards the request's query. By default, it is
                        kept, after any query in path.
                      type: boolean
                    path:
                      description: |-
                        New path, with an optional query. $1 to $9 stand for the pattern's groups, $0 for the whole path, and $$ for
                        a dollar sign.
                      maxLength: 1024
                      minLength: 1
                      type: string
                    pattern:
                      description: RE2 expression that must match the whole path,
                        without the query. The path is not percent-decoded.
                      maxLength: 1024
                      minLength: 1
                      type: string
                  required:
                  - path
                  - pattern
                  type: object
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              sessionCookie:
                description: Cookie sessions for rules without sessionPersistence.
                properties:
                  domain:
                    description: Domain attribute. By default, only the request's
                      host gets the cookie.
                    maxLength: 253
                    minLength: 1
                    pattern: ^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$
                    type: string
                  maxAgeSeconds:
                    description: Lifetime of the session, in seconds. By default,
                      it lasts until the browser closes.
                    format: int32
                    maximum: 34560000
                    minimum: 1
                    type: integer
                  name:
                    description: 'Name of the cookie. Default: a different name for
                      each rule.'
                    maxLength: 256
                    pattern: ^[A-Za-z0-9_.-]+$
                    type: string
                  path:
                    description: 'Path attribute. Default: the longest path that covers
                      all matches of the rule.'
                    maxLength: 1024
                    pattern: ^/[!-:<-~]*$
                    type: string
                  sameSite:
                    description: SameSite attribute. None implies secure. Default
                      Lax.
                    enum:
                    - Lax
                    - Strict
                    - None
                    type: string
                  secure:
                    description: Sets the Secure attribute on HTTP listeners too,
                      for TLS that ends at a load balancer.
                    type: boolean
                type: object
              targetRefs:
                description: |-
                  Gateways, ListenerSets, HTTPRoutes, GRPCRoutes, TCPRoutes, TLSRoutes or Services in the policy's namespace.
                  sectionName selects one listener, named rule or named port. The last three kinds support only loadBalancer and
                  circuitBreaker, and the routes among them also proxyProtocol.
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
                  x-kubernetes-validations:
                  - message: a target must be a Gateway, ListenerSet, HTTPRoute, GRPCRoute,
                      TCPRoute or TLSRoute of group gateway.networking.k8s.io, or
                      a Service with an empty group
                    rule: self.group == 'gateway.networking.k8s.io' && self.kind in
                      ['Gateway', 'ListenerSet', 'HTTPRoute', 'GRPCRoute', 'TCPRoute',
                      'TLSRoute'] || size(self.group) == 0 && self.kind == 'Service'
                  - message: a TCPRoute or TLSRoute has only one rule; remove sectionName
                    rule: '!has(self.sectionName) || !(self.kind in [''TCPRoute'',
                      ''TLSRoute''])'
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
              timeouts:
                description: Timeouts for rules that set none.
                properties:
                  backendRequest:
                    description: Time for one attempt. 0s disables it.
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: use whole numbers with the unit h, m, s or ms, such
                        as 30s or 1500ms
                      rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                  idle:
                    description: |-
                      Time without data in either direction that ends a request, WebSocket or gRPC stream. It replaces the Gateway's
                      stream idle timeout, and also applies to rules with their own timeouts. 0s disables it.
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: use whole numbers with the unit h, m, s or ms, such
                        as 30s or 1500ms
                      rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                  request:
                    description: Time from the end of the request to the end of the
                      response, including retries, such as 30s. 0s disables it.
                    pattern: ^([0-9]{1,5}(h|m|s|ms)){1,4}$
                    type: string
                    x-kubernetes-validations:
                    - message: use whole numbers with the unit h, m, s or ms, such
                        as 30s or 1500ms
                      rule: self.matches('^([0-9]{1,5}(h|m|s|ms)){1,4}$')
                type: object
            required:
            - targetRefs
            type: object
            x-kubernetes-validations:
            - message: with proxyProtocol, each target must be a TCPRoute or TLSRoute
              rule: '!has(self.proxyProtocol) || self.targetRefs.all(t, t.kind in
                [''TCPRoute'', ''TLSRoute''])'
            - message: binding and merge do not apply to a TCPRoute, TLSRoute or Service
              rule: '!(has(self.binding) && self.binding || has(self.merge) && self.merge)
                || !self.targetRefs.exists(t, t.kind in [''TCPRoute'', ''TLSRoute'',
                ''Service''])'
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
