---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
  name: gatewayparameters.config.aether.io
spec:
  group: config.aether.io
  names:
    categories:
    - aether
    kind: GatewayParameters
    listKind: GatewayParametersList
    plural: gatewayparameters
    singular: gatewayparameters
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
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
          GatewayParameters configures the proxies that serve a Gateway. Reference it from
          Gateway.spec.infrastructure.parametersRef, or from GatewayClass.spec.parametersRef to set defaults
          for a class. The two are merged field by field, and the Gateway's values take precedence. Aether
          applies defaults after the merge, so the API server leaves unset fields unset.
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
            description: |-
              GatewayParametersSpec is the desired configuration. The documented defaults apply to fields that
              neither the Gateway's nor the GatewayClass's parameters set.
            properties:
              accessLogs:
                description: Additional fields for access logs. A MeshConfig turns
                  the logs on.
                properties:
                  requestHeaders:
                    description: Request headers to log. Headers that carry credentials
                      are not allowed. Default none.
                    items:
                      description: LoggedHeaderName is the name of a header that carries
                        no credentials, in any case.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                      x-kubernetes-validations:
                      - message: this header can carry credentials, which access logs
                          must not contain; remove it from the list
                        rule: '!self.matches(''(?i)authorization|authentication|cookie|secret|passw|credential|assertion|[cx]srf|(token|signature)(-|$)|(api|access|auth|private|subscription|functions|license)-?key|(auth|jwt|otp|session(-?id)?)$|^sec-websocket-protocol$|^x-aether-'')'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                  responseHeaders:
                    description: Response headers to log. Headers that carry credentials
                      are not allowed. Default none.
                    items:
                      description: LoggedHeaderName is the name of a header that carries
                        no credentials, in any case.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                      x-kubernetes-validations:
                      - message: this header can carry credentials, which access logs
                          must not contain; remove it from the list
                        rule: '!self.matches(''(?i)authorization|authentication|cookie|secret|passw|credential|assertion|[cx]srf|(token|signature)(-|$)|(api|access|auth|private|subscription|functions|license)-?key|(auth|jwt|otp|session(-?id)?)$|^sec-websocket-protocol$|^x-aether-'')'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                type: object
              backends:
                description: Settings for connections to backends.
                properties:
                  allowExternalNames:
                    description: |-
                      Whether HTTPRoutes and GRPCRoutes may use Services of type ExternalName. The author of such a Service
                      can reach most addresses that the proxy can reach, without a ReferenceGrant. If the GatewayClass's
                      parameters set false, a Gateway cannot override it. Default false.
                    type: boolean
                  allowStreamedProcessing:
                    description: |-
                      Whether the processor of an InspectionPolicy may use the mode StreamedBody. The proxy cannot slow down the answers
                      of such a service, so they can exhaust its memory. If the GatewayClass's parameters set false, a Gateway cannot
                      override it. Default false.
                    type: boolean
                  allowUnverifiedTLS:
                    description: |-
                      Whether a TrafficPolicy may use TLS to backends without verifying their certificates. If the GatewayClass's
                      parameters set false, a Gateway cannot override it. Default false, but true for the annotations of Ingresses.
                    type: boolean
                  connectTimeoutMilliseconds:
                    description: |-
                      Milliseconds to wait for a connection before trying another endpoint. TLS connections get 1000
                      more for the handshake. Default 1500.
                    format: int32
                    maximum: 120000
                    minimum: 10
                    type: integer
                  http2:
                    description: HTTP/2 flow control for data that backends send.
                    properties:
                      connectionWindowKiB:
                        description: Window of each connection, in KiB. Default 16384,
                          or 131072 for backends if streamWindowKiB is not set either.
                        format: int32
                        maximum: 262144
                        minimum: 64
                        type: integer
                      streamWindowKiB:
                        description: Window of each stream, in KiB. Default 1024,
                          or 128 for backends if connectionWindowKiB is set.
                        format: int32
                        maximum: 65536
                        minimum: 64
                        type: integer
                    type: object
                  idleTimeoutSeconds:
                    description: |-
                      Seconds after which a connection without requests is closed. Keep it below the backends' own
                      keep-alive timeout. 0 disables the timeout. Default 1 for HTTP/1.1 and 60 for HTTP/2.
                    format: int32
                    maximum: 604800
                    minimum: 0
                    type: integer
                  outlierDetection:
                    description: Temporary ejection of endpoints whose connections
                      fail or whose requests time out.
                    properties:
                      enabled:
                        description: |-
                          Whether to eject endpoints. Disable it if requests to healthy endpoints often reach their route's
                          timeout. Default true.
                        type: boolean
                    type: object
                  receiveBufferKiB:
                    description: |-
                      Fixed kernel memory for the unread data of each HTTP/1.1 or TCP backend connection, in KiB. A slow download holds this
                      much, and a fast one gets at most this much per round trip to the backend. Linux allows up to twice the node's
                      net.core.rmem_max, which is often 416 KiB in all. Default 0, which lets the buffer grow while memory is free.
                    format: int32
                    maximum: 65536
                    minimum: 0
                    type: integer
                    x-kubernetes-validations:
                    - message: must be 0, or at least 128
                      rule: self == 0 || self >= 128
                  requestBufferKiB:
                    description: |-
                      Size of the largest request body that is collected before the backend is called, in KiB. It applies to the
                      dialect IngressNginx, and to requestBuffering in a TrafficPolicy. Each such upload holds up to this much proxy
                      memory. Default 1024.
                    format: int32
                    maximum: 131072
                    minimum: 32
                    type: integer
                  retryBufferKiB:
                    description: |-
                      Size of the largest request body that can be retried, in KiB. Each upload in progress holds up to
                      this much proxy memory. Larger bodies are still forwarded. Default 1024.
                    format: int32
                    maximum: 16384
                    minimum: 32
                    type: integer
                  tcpKeepalive:
                    description: |-
                      TCP keepalive for backend connections. The total time, idleSeconds + intervalSeconds * probes,
                      also limits how long a backend may leave sent data unacknowledged, or read nothing. With the default
                      values, the proxy probes more often, and gives up within 30 s on a backend that answers no packet.
                    properties:
                      idleSeconds:
                        description: Seconds without traffic before the first probe.
                          0 disables keepalive. Default 60.
                        format: int32
                        maximum: 32767
                        minimum: 0
                        type: integer
                      intervalSeconds:
                        description: Seconds between probes. Default 10.
                        format: int32
                        maximum: 32767
                        minimum: 1
                        type: integer
                      probes:
                        description: Number of unanswered probes after which the connection
                          is closed. Default 3.
                        format: int32
                        maximum: 127
                        minimum: 1
                        type: integer
                    type: object
                type: object
              clients:
                description: Settings for client connections.
                properties:
                  allowAnyUpgrade:
                    description: |-
                      Whether all routes also forward upgrades that clients.upgrades does not list, as nginx does. Protocols that
                      would bypass routes stay excluded. Default false.
                    type: boolean
                  connectionLimit:
                    description: |-
                      Maximum number of concurrent connections per listener on each proxy. 0 means no limit. Default
                      0.
                    format: int32
                    minimum: 0
                    type: integer
                  headersWithUnderscores:
                    description: |-
                      How to handle request headers with an underscore in the name. Drop removes them, Allow forwards
                      them, and Reject responds with 400. Many backends treat x_user and x-user as the same header, so
                      Allow can let clients bypass header filters. Default Drop.
                    enum:
                    - Drop
                    - Allow
                    - Reject
                    type: string
                  http2:
                    description: HTTP/2 flow control for data that clients send.
                    properties:
                      connectionWindowKiB:
                        description: Window of each connection, in KiB. Default 16384,
                          or 131072 for backends if streamWindowKiB is not set either.
                        format: int32
                        maximum: 262144
                        minimum: 64
                        type: integer
                      streamWindowKiB:
                        description: Window of each stream, in KiB. Default 1024,
                          or 128 for backends if connectionWindowKiB is set.
                        format: int32
                        maximum: 65536
                        minimum: 64
                        type: integer
                    type: object
                  http3:
                    description: HTTP/3 for HTTPS listeners.
                    properties:
                      enabled:
                        description: |-
                          Whether each HTTPS listener also serves HTTP/3 on the UDP port with its number, and advertises that in
                          the Alt-Svc header. The Gateway's load balancer must support TCP and UDP together. Default false.
                        type: boolean
                    type: object
                  idleTimeoutSeconds:
                    description: |-
                      Seconds after which a connection without requests is closed. 0 disables the timeout. Default
                      3600.
                    format: int32
                    maximum: 604800
                    minimum: 0
                    type: integer
                  joinHeaders:
                    description: |-
                      Request headers whose lines are joined by commas, before routes are matched. A route's header match then sees the
                      whole value instead of any one line, and so do backends. Default none.
                    items:
                      description: ClientHeaderName is the name of a request header
                        that describes the client, in any case.
                      maxLength: 64
                      pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                      type: string
                      x-kubernetes-validations:
                      - message: the proxy manages this header itself; choose another
                          name or remove the setting
                        rule: '!self.matches(''^(?i)(host|(proxy-)?connection|content-length|expect|keep-alive|te|trailer|transfer-encoding|upgrade|forwarded|trace(parent|state)|x-request-id|x-forwarded-(for|host|port|proto|client-cert)|x-(envoy|aether)-.*)$'')'
                    maxItems: 32
                    type: array
                    x-kubernetes-list-type: set
                  maxHeadersKiB:
                    description: |-
                      Maximum total size of the headers of a request or a response, in KiB. Above 300, the limit of 500
                      headers grows in proportion. Responses may always have 80 KiB. Default 60.
                    format: int32
                    maximum: 8192
                    minimum: 1
                    type: integer
                  mergeSlashes:
                    description: |-
                      Whether adjacent slashes in a path become one, before routes are matched. Backends get the merged path.
                      Default false.
                    type: boolean
                  onInvalidMessage:
                    description: |-
                      Whether a malformed HTTP/2 request ends only its own stream, or its connection with all other requests.
                      Default TerminateStream if trustedHops or trustedProxies trusts a proxy, and otherwise TerminateConnection.
                    enum:
                    - TerminateConnection
                    - TerminateStream
                    type: string
                  proxyProtocol:
                    description: PROXY protocol settings for incoming connections.
                    properties:
                      mode:
                        description: |-
                          Off treats a PROXY header as a client error. Accept reads the header if present. Require closes
                          connections that have no header. Default Off. In YAML, quote "Off" so that it is not parsed as a
                          boolean.
                        enum:
                        - "Off"
                        - Accept
                        - Require
                        type: string
                      trustedCIDRs:
                        description: |-
                          Address ranges of the peers whose PROXY header is trusted. If empty or unset, all peers are
                          trusted.
                        items:
                          description: CIDR is a range of IPv4 or IPv6 addresses.
                          format: cidr
                          maxLength: 64
                          type: string
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: set
                      useDestinationPort:
                        description: |-
                          Whether the destination port of a trusted PROXY header becomes X-Forwarded-Port. Port 443 then also sets
                          X-Forwarded-Proto to https, for a load balancer that terminates TLS. Default false.
                        type: boolean
                    type: object
                  streamIdleTimeoutSeconds:
                    description: |-
                      Seconds after which a request or upgraded connection that transfers no data is ended. A longer
                      route timeout takes precedence, and GRPCRoutes are exempt. 0 disables the timeout. Default 300.
                    format: int32
                    maximum: 604800
                    minimum: 0
                    type: integer
                  tcpKeepalive:
                    description: |-
                      TCP keepalive for client connections. Disabled unless this field is set. A change reopens the
                      Gateway's ports, which refuse connections for a moment.
                    properties:
                      idleSeconds:
                        description: Seconds without traffic before the first probe.
                          0 disables keepalive. Default 60.
                        format: int32
                        maximum: 32767
                        minimum: 0
                        type: integer
                      intervalSeconds:
                        description: Seconds between probes. Default 10.
                        format: int32
                        maximum: 32767
                        minimum: 1
                        type: integer
                      probes:
                        description: Number of unanswered probes after which the connection
                          is closed. Default 3.
                        format: int32
                        maximum: 127
                        minimum: 1
                        type: integer
                    type: object
                  tls:
                    description: TLS settings for listeners that terminate TLS.
                    properties:
                      cipherSuites:
                        description: |-
                          Cipher suites for TLS 1.2, in order of preference. One must fit the key type of each certificate. The suites of
                          TLS 1.3 are fixed. If empty or unset, the ECDHE suites with AES-GCM or ChaCha20 apply.
                        items:
                          description: CipherSuite is the OpenSSL name of a cipher
                            suite for TLS 1.2.
                          enum:
                          - ECDHE-ECDSA-AES128-GCM-SHA256
                          - ECDHE-RSA-AES128-GCM-SHA256
                          - ECDHE-ECDSA-AES256-GCM-SHA384
                          - ECDHE-RSA-AES256-GCM-SHA384
                          - ECDHE-ECDSA-CHACHA20-POLY1305
                          - ECDHE-RSA-CHACHA20-POLY1305
                          - ECDHE-ECDSA-AES128-SHA
                          - ECDHE-RSA-AES128-SHA
                          - ECDHE-ECDSA-AES256-SHA
                          - ECDHE-RSA-AES256-SHA
                          - AES128-GCM-SHA256
                          - AES256-GCM-SHA384
                          - AES128-SHA
                          - AES256-SHA
                          type: string
                        maxItems: 32
                        type: array
                        x-kubernetes-list-type: atomic
                      clientCertificateHeaders:
                        description: |-
                          Request headers that describe the client's certificate to backends. They also apply with the Gateway's
                          spec.tls.frontend. Every listener removes the values that clients send. Default none.
                        items:
                          description: ClientCertificateHeader sends one detail of
                            the client's certificate to backends.
                          properties:
                            from:
                              description: |-
                                Result is SUCCESS, NONE or FAILED. Subject and Issuer are distinguished names as in RFC 2253.
                                Certificate is URL-encoded PEM. Fingerprint is the SHA-256 hash in hexadecimal. DNSNames and URIs are
                                subject alternative names, joined by commas.
                              enum:
                              - Result
                              - Subject
                              - Issuer
                              - Certificate
                              - Fingerprint
                              - DNSNames
                              - URIs
                              type: string
                            name:
                              description: Name of the request header.
                              maxLength: 64
                              pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                              type: string
                              x-kubernetes-validations:
                              - message: the proxy manages this header itself; choose
                                  another name or remove the setting
                                rule: '!self.matches(''^(?i)(host|(proxy-)?connection|content-length|expect|keep-alive|te|trailer|transfer-encoding|upgrade|forwarded|trace(parent|state)|x-request-id|x-forwarded-(for|host|port|proto|client-cert)|x-(envoy|aether)-.*)$'')'
                          required:
                          - from
                          - name
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      clientCertificates:
                        description: |-
                          Client certificate verification by hostname, on all ports. For its hostname, an entry replaces the
                          Gateway's spec.tls.frontend. Default none.
                        items:
                          description: HostClientCertificates verifies the certificates
                            of the clients of one hostname.
                          properties:
                            caCertificateRefs:
                              description: Objects with the trusted CA certificates
                                in the key ca.crt. If none is valid, the hostname
                                is not served.
                              items:
                                description: CACertificateRef names an object that
                                  holds CA certificates.
                                properties:
                                  kind:
                                    description: Kind of the object.
                                    enum:
                                    - ConfigMap
                                    - Secret
                                    type: string
                                  name:
                                    description: Name of the object.
                                    maxLength: 253
                                    minLength: 1
                                    type: string
                                  namespace:
                                    description: |-
                                      Namespace of the object. A namespace other than the Gateway's needs a ReferenceGrant for the Gateway.
                                      Defaults to the namespace of the GatewayParameters.
                                    maxLength: 63
                                    minLength: 1
                                    type: string
                                required:
                                - kind
                                - name
                                type: object
                              maxItems: 4
                              minItems: 1
                              type: array
                              x-kubernetes-list-type: atomic
                            hostname:
                              description: |-
                                An exact hostname, or a wildcard such as *.example.com. It needs no listener of its own. The most
                                specific entry applies.
                              maxLength: 253
                              pattern: ^(\*\.)?[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$
                              type: string
                            mode:
                              description: |-
                                Required admits only clients with a valid certificate, and redirects plain HTTP to HTTPS. Optional
                                also admits clients without a certificate. Both reject an invalid certificate. Default Required.
                              enum:
                              - Required
                              - Optional
                              type: string
                          required:
                          - caCertificateRefs
                          - hostname
                          type: object
                        maxItems: 128
                        type: array
                        x-kubernetes-list-map-keys:
                        - hostname
                        x-kubernetes-list-type: map
                      curves:
                        description: |-
                          Groups for the key exchange, in order of preference. They do not apply to HTTP/3. If empty or unset, X25519 and
                          P-256 apply, with X25519MLKEM768 or, where client certificates are verified, with P-384 and P-521.
                        items:
                          description: Curve is a group for the key exchange of TLS.
                          enum:
                          - X25519MLKEM768
                          - X25519
                          - P-256
                          - P-384
                          - P-521
                          type: string
                        maxItems: 8
                        type: array
                        x-kubernetes-list-type: set
                      maxVersion:
                        description: Maximum TLS version that clients can use. HTTP/3
                          needs 1.3. Default 1.3.
                        enum:
                        - "1.2"
                        - "1.3"
                        type: string
                      minVersion:
                        description: Minimum TLS version that clients must use. Default
                          1.2.
                        enum:
                        - "1.2"
                        - "1.3"
                        type: string
                    type: object
                  trustedHops:
                    description: Number of proxies in front of the Gateway whose X-Forwarded-For
                      entries are trusted. Default 0.
                    format: int32
                    maximum: 100
                    minimum: 0
                    type: integer
                  trustedProxies:
                    description: |-
                      Trusts the forwarding headers of proxies with certain addresses, and of no other peer. A Gateway's
                      value replaces that of its class as a whole.
                    properties:
                      addressHeader:
                        description: |-
                          Header in which the proxies send the client address, such as CF-Connecting-IP or X-Real-IP. It takes
                          precedence over clients.trustedHops. Leave it unset to use X-Forwarded-For.
                        maxLength: 64
                        pattern: ^[A-Za-z0-9][-A-Za-z0-9]*$
                        type: string
                        x-kubernetes-validations:
                        - message: the proxy manages this header itself; choose another
                            name or remove the setting
                          rule: '!self.matches(''^(?i)(host|(proxy-)?connection|content-length|expect|keep-alive|te|trailer|transfer-encoding|upgrade|forwarded|trace(parent|state)|x-request-id|x-forwarded-(for|host|port|proto|client-cert)|x-(envoy|aether)-.*)$'')'
                      addressOnly:
                        description: Discards the X-Forwarded-Host, X-Forwarded-Port
                          and X-Forwarded-Proto of the proxies. Default false.
                        type: boolean
                      cidrs:
                        description: |-
                          Address ranges of the proxies. An empty list trusts no peer. The client address is the last entry of
                          X-Forwarded-For outside these ranges, unless addressHeader or clients.trustedHops selects it.
                        items:
                          description: CIDR is a range of IPv4 or IPv6 addresses.
                          format: cidr
                          maxLength: 64
                          type: string
                        maxItems: 256
                        type: array
                        x-kubernetes-list-type: set
                      replaceHost:
                        description: |-
                          Makes Ingresses with the dialect IngressNginx use X-Forwarded-Host as the backend's Host, and in the redirect to
                          HTTPS. All routes get only the first entry of that header. The proxies must replace a client's value. Default false.
                        type: boolean
                    required:
                    - cidrs
                    type: object
                    x-kubernetes-validations:
                    - message: replaceHost needs X-Forwarded-Host, which addressOnly
                        discards; remove one of them
                      rule: '!(has(self.addressOnly) && self.addressOnly && has(self.replaceHost)
                        && self.replaceHost)'
                  udpIdleTimeoutSeconds:
                    description: |-
                      Seconds after which a UDP session without datagrams in either direction ends. A change ends the
                      open sessions. Default 30.
                    format: int32
                    maximum: 604800
                    minimum: 1
                    type: integer
                  upgrades:
                    description: |-
                      Protocols besides WebSocket that clients may request in an Upgrade header, such as SPDY/3.1.
                      Protocols that would bypass routes, such as h2c, are not allowed. Default none.
                    items:
                      maxLength: 64
                      pattern: ^[A-Za-z0-9._+-]+(/[A-Za-z0-9._+-]+)?$
                      type: string
                      x-kubernetes-validations:
                      - message: an upgrade to HTTP, TLS or CONNECT would let clients
                          bypass routes
                        rule: '!self.matches(''^(?i)(h2c?|http|tls|connect(-udp)?)(/.*)?$'')'
                    maxItems: 16
                    type: array
                    x-kubernetes-list-type: set
                type: object
              dedicated:
                description: Settings for the Gateway's dedicated proxies. Ignored
                  in Shared mode.
                properties:
                  autoscaling:
                    description: Scales the number of proxy pods based on CPU utilization.
                    properties:
                      maxReplicas:
                        description: Maximum number of proxy pods. Default 10.
                        format: int32
                        maximum: 1000
                        minimum: 1
                        type: integer
                      minReplicas:
                        description: Minimum number of proxy pods. Default 2.
                        format: int32
                        maximum: 1000
                        minimum: 1
                        type: integer
                      targetCPUUtilizationPercentage:
                        description: Target CPU utilization, as a percentage of the
                          CPU request. Default 70.
                        format: int32
                        maximum: 1000
                        minimum: 1
                        type: integer
                    type: object
                    x-kubernetes-validations:
                    - message: minReplicas must not exceed maxReplicas
                      rule: '!has(self.minReplicas) || !has(self.maxReplicas) || self.minReplicas
                        <= self.maxReplicas'
                  podTemplate:
                    description: Additional settings for the proxy pods.
                    properties:
                      affinity:
                        description: Affinity is a group of affinity scheduling rules.
                        properties:
                          nodeAffinity:
                            description: Describes node affinity scheduling rules
                              for the pod.
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  The scheduler will prefer to schedule pods to nodes that satisfy
                                  the affinity expressions specified by this field, but it may choose
                                  a node that violates one or more of the expressions. The node that is
                                  most preferred is the one with the greatest sum of weights, i.e.
                                  for each node that meets all of the scheduling requirements (resource
                                  request, requiredDuringScheduling affinity expressions, etc.),
                                  compute a sum by iterating through the elements of this field and adding
                                  "weight" to the sum if the node matches the corresponding matchExpressions; the
                                  node(s) with the highest sum are the most preferred.
                                items:
                                  description: |-
                                    An empty preferred scheduling term matches all objects with implicit weight 0
                                    (i.e. it's a no-op). A null preferred scheduling term matches no objects (i.e. is also a no-op).
                                  properties:
                                    preference:
                                      description: A node selector term, associated
                                        with the corresponding weight.
                                      properties:
                                        matchExpressions:
                                          description: A list of node selector requirements
                                            by node's labels.
                                          items:
                                            description: |-
                                              A node selector requirement is a selector that contains values, a key, and an operator
                                              that relates the key and values.
                                            properties:
                                              key:
                                                description: The label key that the
                                                  selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  Represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                type: string
                                              values:
                                                description: |-
                                                  An array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. If the operator is Gt or Lt, the values
                                                  array must have a single element, which will be interpreted as an integer.
                                                  This array is replaced during a strategic merge patch.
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
                                        matchFields:
                                          description: A list of node selector requirements
                                            by node's fields.
                                          items:
                                            description: |-
                                              A node selector requirement is a selector that contains values, a key, and an operator
                                              that relates the key and values.
                                            properties:
                                              key:
                                                description: The label key that the
                                                  selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  Represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                type: string
                                              values:
                                                description: |-
                                                  An array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. If the operator is Gt or Lt, the values
                                                  array must have a single element, which will be interpreted as an integer.
                                                  This array is replaced during a strategic merge patch.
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
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    weight:
                                      description: Weight associated with matching
                                        the corresponding nodeSelectorTerm, in the
                                        range 1-100.
                                      format: int32
                                      type: integer
                                  required:
                                  - preference
                                  - weight
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              requiredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  If the affinity requirements specified by this field are not met at
                                  scheduling time, the pod will not be scheduled onto the node.
                                  If the affinity requirements specified by this field cease to be met
                                  at some point during pod execution (e.g. due to an update), the system
                                  may or may not try to eventually evict the pod from its node.
                                properties:
                                  nodeSelectorTerms:
                                    description: Required. A list of node selector
                                      terms. The terms are ORed.
                                    items:
                                      description: |-
                                        A null or empty node selector term matches no objects. The requirements of
                                        them are ANDed.
                                        The TopologySelectorTerm type implements a subset of the NodeSelectorTerm.
                                      properties:
                                        matchExpressions:
                                          description: A list of node selector requirements
                                            by node's labels.
                                          items:
                                            description: |-
                                              A node selector requirement is a selector that contains values, a key, and an operator
                                              that relates the key and values.
                                            properties:
                                              key:
                                                description: The label key that the
                                                  selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  Represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                type: string
                                              values:
                                                description: |-
                                                  An array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. If the operator is Gt or Lt, the values
                                                  array must have a single element, which will be interpreted as an integer.
                                                  This array is replaced during a strategic merge patch.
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
                                        matchFields:
                                          description: A list of node selector requirements
                                            by node's fields.
                                          items:
                                            description: |-
                                              A node selector requirement is a selector that contains values, a key, and an operator
                                              that relates the key and values.
                                            properties:
                                              key:
                                                description: The label key that the
                                                  selector applies to.
                                                type: string
                                              operator:
                                                description: |-
                                                  Represents a key's relationship to a set of values.
                                                  Valid operators are In, NotIn, Exists, DoesNotExist. Gt, and Lt.
                                                type: string
                                              values:
                                                description: |-
                                                  An array of string values. If the operator is In or NotIn,
                                                  the values array must be non-empty. If the operator is Exists or DoesNotExist,
                                                  the values array must be empty. If the operator is Gt or Lt, the values
                                                  array must have a single element, which will be interpreted as an integer.
                                                  This array is replaced during a strategic merge patch.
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
                                      type: object
                                      x-kubernetes-map-type: atomic
                                    type: array
                                    x-kubernetes-list-type: atomic
                                required:
                                - nodeSelectorTerms
                                type: object
                                x-kubernetes-map-type: atomic
                            type: object
                          podAffinity:
                            description: Describes pod affinity scheduling rules (e.g.
                              co-locate this pod in the same node, zone, etc. as some
                              other pod(s)).
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  The scheduler will prefer to schedule pods to nodes that satisfy
                                  the affinity expressions specified by this field, but it may choose
                                  a node that violates one or more of the expressions. The node that is
                                  most preferred is the one with the greatest sum of weights, i.e.
                                  for each node that meets all of the scheduling requirements (resource
                                  request, requiredDuringScheduling affinity expressions, etc.),
                                  compute a sum by iterating through the elements of this field and adding
                                  "weight" to the sum if the node has pods which matches the corresponding podAffinityTerm; the
                                  node(s) with the highest sum are the most preferred.
                                items:
                                  description: The weights of all of the matched WeightedPodAffinityTerm
                                    fields are added per-node to find the most preferred
                                    node(s)
                                  properties:
                                    podAffinityTerm:
                                      description: Required. A pod affinity term,
                                        associated with the corresponding weight.
                                      properties:
                                        labelSelector:
                                          description: |-
                                            A label query over a set of resources, in this case pods.
                                            If it's null, this PodAffinityTerm matches with no Pods.
                                          properties:
                                            matchExpressions:
                                              description: matchExpressions is a list
                                                of label selector requirements. The
                                                requirements are ANDed.
                                              items:
                                                description: |-
                                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                                  relates the key and values.
                                                properties:
                                                  key:
                                                    description: key is the label
                                                      key that the selector applies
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
                                        matchLabelKeys:
                                          description: |-
                                            MatchLabelKeys is a set of pod label keys to select which pods will
                                            be taken into consideration. The keys are used to lookup values from the
                                            incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                            to select the group of existing pods which pods will be taken into consideration
                                            for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                            pod labels will be ignored. The default value is empty.
                                            The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                            Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        mismatchLabelKeys:
                                          description: |-
                                            MismatchLabelKeys is a set of pod label keys to select which pods will
                                            be taken into consideration. The keys are used to lookup values from the
                                            incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                            to select the group of existing pods which pods will be taken into consideration
                                            for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                            pod labels will be ignored. The default value is empty.
                                            The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                            Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        namespaceSelector:
                                          description: |-
                                            A label query over the set of namespaces that the term applies to.
                                            The term is applied to the union of the namespaces selected by this field
                                            and the ones listed in the namespaces field.
                                            null selector and null or empty namespaces list means "this pod's namespace".
                                            An empty selector ({}) matches all namespaces.
                                          properties:
                                            matchExpressions:
                                              description: matchExpressions is a list
                                                of label selector requirements. The
                                                requirements are ANDed.
                                              items:
                                                description: |-
                                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                                  relates the key and values.
                                                properties:
                                                  key:
                                                    description: key is the label
                                                      key that the selector applies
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
                                        namespaces:
                                          description: |-
                                            namespaces specifies a static list of namespace names that the term applies to.
                                            The term is applied to the union of the namespaces listed in this field
                                            and the ones selected by namespaceSelector.
                                            null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        topologyKey:
                                          description: |-
                                            This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                            the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                            whose value of the label with key topologyKey matches that of any node on which any of the
                                            selected pods is running.
                                            Empty topologyKey is not allowed.
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      description: |-
                                        weight associated with matching the corresponding podAffinityTerm,
                                        in the range 1-100.
                                      format: int32
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              requiredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  If the affinity requirements specified by this field are not met at
                                  scheduling time, the pod will not be scheduled onto the node.
                                  If the affinity requirements specified by this field cease to be met
                                  at some point during pod execution (e.g. due to a pod label update), the
                                  system may or may not try to eventually evict the pod from its node.
                                  When there are multiple elements, the lists of nodes corresponding to each
                                  podAffinityTerm are intersected, i.e. all terms must be satisfied.
                                items:
                                  description: |-
                                    Defines a set of pods (namely those matching the labelSelector
                                    relative to the given namespace(s)) that this pod should be
                                    co-located (affinity) or not co-located (anti-affinity) with,
                                    where co-located is defined as running on a node whose value of
                                    the label with key <topologyKey> matches that of any node on which
                                    a pod of the set of pods is running
                                  properties:
                                    labelSelector:
                                      description: |-
                                        A label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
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
                                    matchLabelKeys:
                                      description: |-
                                        MatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        MismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        A label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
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
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                            type: object
                          podAntiAffinity:
                            description: Describes pod anti-affinity scheduling rules
                              (e.g. avoid putting this pod in the same node, zone,
                              etc. as some other pod(s)).
                            properties:
                              preferredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  The scheduler will prefer to schedule pods to nodes that satisfy
                                  the anti-affinity expressions specified by this field, but it may choose
                                  a node that violates one or more of the expressions. The node that is
                                  most preferred is the one with the greatest sum of weights, i.e.
                                  for each node that meets all of the scheduling requirements (resource
                                  request, requiredDuringScheduling anti-affinity expressions, etc.),
                                  compute a sum by iterating through the elements of this field and subtracting
                                  "weight" from the sum if the node has pods which matches the corresponding podAffinityTerm; the
                                  node(s) with the highest sum are the most preferred.
                                items:
                                  description: The weights of all of the matched WeightedPodAffinityTerm
                                    fields are added per-node to find the most preferred
                                    node(s)
                                  properties:
                                    podAffinityTerm:
                                      description: Required. A pod affinity term,
                                        associated with the corresponding weight.
                                      properties:
                                        labelSelector:
                                          description: |-
                                            A label query over a set of resources, in this case pods.
                                            If it's null, this PodAffinityTerm matches with no Pods.
                                          properties:
                                            matchExpressions:
                                              description: matchExpressions is a list
                                                of label selector requirements. The
                                                requirements are ANDed.
                                              items:
                                                description: |-
                                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                                  relates the key and values.
                                                properties:
                                                  key:
                                                    description: key is the label
                                                      key that the selector applies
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
                                        matchLabelKeys:
                                          description: |-
                                            MatchLabelKeys is a set of pod label keys to select which pods will
                                            be taken into consideration. The keys are used to lookup values from the
                                            incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                            to select the group of existing pods which pods will be taken into consideration
                                            for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                            pod labels will be ignored. The default value is empty.
                                            The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                            Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        mismatchLabelKeys:
                                          description: |-
                                            MismatchLabelKeys is a set of pod label keys to select which pods will
                                            be taken into consideration. The keys are used to lookup values from the
                                            incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                            to select the group of existing pods which pods will be taken into consideration
                                            for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                            pod labels will be ignored. The default value is empty.
                                            The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                            Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        namespaceSelector:
                                          description: |-
                                            A label query over the set of namespaces that the term applies to.
                                            The term is applied to the union of the namespaces selected by this field
                                            and the ones listed in the namespaces field.
                                            null selector and null or empty namespaces list means "this pod's namespace".
                                            An empty selector ({}) matches all namespaces.
                                          properties:
                                            matchExpressions:
                                              description: matchExpressions is a list
                                                of label selector requirements. The
                                                requirements are ANDed.
                                              items:
                                                description: |-
                                                  A label selector requirement is a selector that contains values, a key, and an operator that
                                                  relates the key and values.
                                                properties:
                                                  key:
                                                    description: key is the label
                                                      key that the selector applies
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
                                        namespaces:
                                          description: |-
                                            namespaces specifies a static list of namespace names that the term applies to.
                                            The term is applied to the union of the namespaces listed in this field
                                            and the ones selected by namespaceSelector.
                                            null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                          items:
                                            type: string
                                          type: array
                                          x-kubernetes-list-type: atomic
                                        topologyKey:
                                          description: |-
                                            This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                            the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                            whose value of the label with key topologyKey matches that of any node on which any of the
                                            selected pods is running.
                                            Empty topologyKey is not allowed.
                                          type: string
                                      required:
                                      - topologyKey
                                      type: object
                                    weight:
                                      description: |-
                                        weight associated with matching the corresponding podAffinityTerm,
                                        in the range 1-100.
                                      format: int32
                                      type: integer
                                  required:
                                  - podAffinityTerm
                                  - weight
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                              requiredDuringSchedulingIgnoredDuringExecution:
                                description: |-
                                  If the anti-affinity requirements specified by this field are not met at
                                  scheduling time, the pod will not be scheduled onto the node.
                                  If the anti-affinity requirements specified by this field cease to be met
                                  at some point during pod execution (e.g. due to a pod label update), the
                                  system may or may not try to eventually evict the pod from its node.
                                  When there are multiple elements, the lists of nodes corresponding to each
                                  podAffinityTerm are intersected, i.e. all terms must be satisfied.
                                items:
                                  description: |-
                                    Defines a set of pods (namely those matching the labelSelector
                                    relative to the given namespace(s)) that this pod should be
                                    co-located (affinity) or not co-located (anti-affinity) with,
                                    where co-located is defined as running on a node whose value of
                                    the label with key <topologyKey> matches that of any node on which
                                    a pod of the set of pods is running
                                  properties:
                                    labelSelector:
                                      description: |-
                                        A label query over a set of resources, in this case pods.
                                        If it's null, this PodAffinityTerm matches with no Pods.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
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
                                    matchLabelKeys:
                                      description: |-
                                        MatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key in (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both matchLabelKeys and labelSelector.
                                        Also, matchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    mismatchLabelKeys:
                                      description: |-
                                        MismatchLabelKeys is a set of pod label keys to select which pods will
                                        be taken into consideration. The keys are used to lookup values from the
                                        incoming pod labels, those key-value labels are merged with `labelSelector` as `key notin (value)`
                                        to select the group of existing pods which pods will be taken into consideration
                                        for the incoming pod's pod (anti) affinity. Keys that don't exist in the incoming
                                        pod labels will be ignored. The default value is empty.
                                        The same key is forbidden to exist in both mismatchLabelKeys and labelSelector.
                                        Also, mismatchLabelKeys cannot be set when labelSelector isn't set.
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    namespaceSelector:
                                      description: |-
                                        A label query over the set of namespaces that the term applies to.
                                        The term is applied to the union of the namespaces selected by this field
                                        and the ones listed in the namespaces field.
                                        null selector and null or empty namespaces list means "this pod's namespace".
                                        An empty selector ({}) matches all namespaces.
                                      properties:
                                        matchExpressions:
                                          description: matchExpressions is a list
                                            of label selector requirements. The requirements
                                            are ANDed.
                                          items:
                                            description: |-
                                              A label selector requirement is a selector that contains values, a key, and an operator that
                                              relates the key and values.
                                            properties:
                                              key:
                                                description: key is the label key
                                                  that the selector applies to.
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
                                    namespaces:
                                      description: |-
                                        namespaces specifies a static list of namespace names that the term applies to.
                                        The term is applied to the union of the namespaces listed in this field
                                        and the ones selected by namespaceSelector.
                                        null or empty namespaces list and null namespaceSelector means "this pod's namespace".
                                      items:
                                        type: string
                                      type: array
                                      x-kubernetes-list-type: atomic
                                    topologyKey:
                                      description: |-
                                        This pod should be co-located (affinity) or not co-located (anti-affinity) with the pods matching
                                        the labelSelector in the specified namespaces, where co-located is defined as running on a node
                                        whose value of the label with key topologyKey matches that of any node on which any of the
                                        selected pods is running.
                                        Empty topologyKey is not allowed.
                                      type: string
                                  required:
                                  - topologyKey
                                  type: object
                                type: array
                                x-kubernetes-list-type: atomic
                            type: object
                        type: object
                      annotations:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: the annotation prefix config.aether.io is reserved
                            for Aether
                          rule: self.all(k, !k.startsWith('config.aether.io/'))
                      env:
                        description: Environment variables to add to both containers
                          of the proxy pod.
                        items:
                          description: EnvVar is an environment variable with a literal
                            value.
                          properties:
                            name:
                              maxLength: 253
                              pattern: ^[A-Za-z_][A-Za-z0-9_]*$
                              type: string
                              x-kubernetes-validations:
                              - message: the name is reserved
                                rule: '!self.matches(''^(AETHER|COXSWAIN|ENVOY|KUBERNETES|LD|NODE|POD)_'')
                                  && self != ''GODEBUG'''
                            value:
                              maxLength: 4096
                              type: string
                          required:
                          - name
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      labels:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                        x-kubernetes-validations:
                        - message: the label prefixes config.aether.io, gateway.networking.k8s.io
                            and app.kubernetes.io are reserved for Aether
                          rule: self.all(k, !k.startsWith('config.aether.io/') &&
                            !k.startsWith('gateway.networking.k8s.io/') && !k.startsWith('app.kubernetes.io/'))
                      nodeSelector:
                        additionalProperties:
                          type: string
                        maxProperties: 64
                        type: object
                      priorityClassName:
                        maxLength: 253
                        type: string
                      resources:
                        description: Resources of the Envoy container.
                        properties:
                          limits:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: ResourceList is a set of (resource name,
                              quantity) pairs.
                            type: object
                          requests:
                            additionalProperties:
                              anyOf:
                              - type: integer
                              - type: string
                              pattern: ^(\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))(([KMGTPE]i)|[numkMGTPE]|([eE](\+|-)?(([0-9]+(\.[0-9]*)?)|(\.[0-9]+))))?$
                              x-kubernetes-int-or-string: true
                            description: ResourceList is a set of (resource name,
                              quantity) pairs.
                            type: object
                        type: object
                      tolerations:
                        items:
                          description: |-
                            The pod this Toleration is attached to tolerates any taint that matches
                            the triple <key,value,effect> using the matching operator <operator>.
                          properties:
                            effect:
                              description: |-
                                Effect indicates the taint effect to match. Empty means match all taint effects.
                                When specified, allowed values are NoSchedule, PreferNoSchedule and NoExecute.
                              type: string
                            key:
                              description: |-
                                Key is the taint key that the toleration applies to. Empty means match all taint keys.
                                If the key is empty, operator must be Exists; this combination means to match all values and all keys.
                              type: string
                            operator:
                              description: |-
                                Operator represents a key's relationship to the value.
                                Valid operators are Exists, Equal, Lt, and Gt. Defaults to Equal.
                                Exists is equivalent to wildcard for value, so that a pod can
                                tolerate all taints of a particular category.
                                Lt and Gt perform numeric comparisons (requires feature gate TaintTolerationComparisonOperators).
                              type: string
                            tolerationSeconds:
                              description: |-
                                TolerationSeconds represents the period of time the toleration (which must be
                                of effect NoExecute, otherwise this field is ignored) tolerates the taint. By default,
                                it is not set, which means tolerate the taint forever (do not evict). Zero and
                                negative values will be treated as 0 (evict immediately) by the system.
                              format: int64
                              type: integer
                            value:
                              description: |-
                                Value is the taint value the toleration matches to.
                                If the operator is Exists, the value should be empty, otherwise just a regular string.
                              type: string
                          type: object
                        maxItems: 64
                        type: array
                        x-kubernetes-list-type: atomic
                      topologySpreadConstraints:
                        items:
                          description: TopologySpreadConstraint specifies how to spread
                            matching pods among the given topology.
                          properties:
                            labelSelector:
                              description: |-
                                LabelSelector is used to find matching pods.
                                Pods that match this label selector are counted to determine the number of pods
                                in their corresponding topology domain.
                              properties:
                                matchExpressions:
                                  description: matchExpressions is a list of label
                                    selector requirements. The requirements are ANDed.
                                  items:
                                    description: |-
                                      A label selector requirement is a selector that contains values, a key, and an operator that
                                      relates the key and values.
                                    properties:
                                      key:
                                        description: key is the label key that the
                                          selector applies to.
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
                            matchLabelKeys:
                              description: |-
                                MatchLabelKeys is a set of pod label keys to select the pods over which
                                spreading will be calculated. The keys are used to lookup values from the
                                incoming pod labels, those key-value labels are ANDed with labelSelector
                                to select the group of existing pods over which spreading will be calculated
                                for the incoming pod. The same key is forbidden to exist in both MatchLabelKeys and LabelSelector.
                                MatchLabelKeys cannot be set when LabelSelector isn't set.
                                Keys that don't exist in the incoming pod labels will
                                be ignored. A null or empty list means only match against labelSelector.

                                This is a beta field and requires the MatchLabelKeysInPodTopologySpread feature gate to be enabled (enabled by default).
                              items:
                                type: string
                              type: array
                              x-kubernetes-list-type: atomic
                            maxSkew:
                              description: |-
                                MaxSkew describes the degree to which pods may be unevenly distributed.
                                When `whenUnsatisfiable=DoNotSchedule`, it is the maximum permitted difference
                                between the number of matching pods in the target topology and the global minimum.
                                The global minimum is the minimum number of matching pods in an eligible domain
                                or zero if the number of eligible domains is less than MinDomains.
                                For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same
                                labelSelector spread as 2/2/1:
                                In this case, the global minimum is 1.
                                | zone1 | zone2 | zone3 |
                                |  P P  |  P P  |   P   |
                                - if MaxSkew is 1, incoming pod can only be scheduled to zone3 to become 2/2/2;
                                scheduling it onto zone1(zone2) would make the ActualSkew(3-1) on zone1(zone2)
                                violate MaxSkew(1).
                                - if MaxSkew is 2, incoming pod can be scheduled onto any zone.
                                When `whenUnsatisfiable=ScheduleAnyway`, it is used to give higher precedence
                                to topologies that satisfy it.
                                It's a required field. Default value is 1 and 0 is not allowed.
                              format: int32
                              type: integer
                            minDomains:
                              description: |-
                                MinDomains indicates a minimum number of eligible domains.
                                When the number of eligible domains with matching topology keys is less than minDomains,
                                Pod Topology Spread treats "global minimum" as 0, and then the calculation of Skew is performed.
                                And when the number of eligible domains with matching topology keys equals or greater than minDomains,
                                this value has no effect on scheduling.
                                As a result, when the number of eligible domains is less than minDomains,
                                scheduler won't schedule more than maxSkew Pods to those domains.
                                If value is nil, the constraint behaves as if MinDomains is equal to 1.
                                Valid values are integers greater than 0.
                                When value is not nil, WhenUnsatisfiable must be DoNotSchedule.

                                For example, in a 3-zone cluster, MaxSkew is set to 2, MinDomains is set to 5 and pods with the same
                                labelSelector spread as 2/2/2:
                                | zone1 | zone2 | zone3 |
                                |  P P  |  P P  |  P P  |
                                The number of domains is less than 5(MinDomains), so "global minimum" is treated as 0.
                                In this situation, new pod with the same labelSelector cannot be scheduled,
                                because computed skew will be 3(3 - 0) if new Pod is scheduled to any of the three zones,
                                it will violate MaxSkew.
                              format: int32
                              type: integer
                            nodeAffinityPolicy:
                              description: |-
                                NodeAffinityPolicy indicates how we will treat Pod's nodeAffinity/nodeSelector
                                when calculating pod topology spread skew. Options are:
                                - Honor: only nodes matching nodeAffinity/nodeSelector are included in the calculations.
                                - Ignore: nodeAffinity/nodeSelector are ignored. All nodes are included in the calculations.

                                If this value is nil, the behavior is equivalent to the Honor policy.
                              type: string
                            nodeTaintsPolicy:
                              description: |-
                                NodeTaintsPolicy indicates how we will treat node taints when calculating
                                pod topology spread skew. Options are:
                                - Honor: nodes without taints, along with tainted nodes for which the incoming pod
                                has a toleration, are included.
                                - Ignore: node taints are ignored. All nodes are included.

                                If this value is nil, the behavior is equivalent to the Ignore policy.
                              type: string
                            topologyKey:
                              description: |-
                                TopologyKey is the key of node labels. Nodes that have a label with this key
                                and identical values are considered to be in the same topology.
                                We consider each <key, value> as a "bucket", and try to put balanced number
                                of pods into each bucket.
                                We define a domain as a particular instance of a topology.
                                Also, we define an eligible domain as a domain whose nodes meet the requirements of
                                nodeAffinityPolicy and nodeTaintsPolicy.
                                e.g. If TopologyKey is "kubernetes.io/hostname", each Node is a domain of that topology.
                                And, if TopologyKey is "topology.kubernetes.io/zone", each zone is a domain of that topology.
                                It's a required field.
                              type: string
                            whenUnsatisfiable:
                              description: |-
                                WhenUnsatisfiable indicates how to deal with a pod if it doesn't satisfy
                                the spread constraint.
                                - DoNotSchedule (default) tells the scheduler not to schedule it.
                                - ScheduleAnyway tells the scheduler to schedule the pod in any location,
                                  but giving higher precedence to topologies that would help reduce the
                                  skew.
                                A constraint is considered "Unsatisfiable" for an incoming pod
                                if and only if every possible node assignment for that pod would violate
                                "MaxSkew" on some topology.
                                For example, in a 3-zone cluster, MaxSkew is set to 1, and pods with the same
                                labelSelector spread as 3/1/1:
                                | zone1 | zone2 | zone3 |
                                | P P P |   P   |   P   |
                                If WhenUnsatisfiable is set to DoNotSchedule, incoming pod can only be scheduled
                                to zone2(zone3) to become 3/2/1(3/1/2) as ActualSkew(2-1) on zone2(zone3) satisfies
                                MaxSkew(1). In other words, the cluster can still be imbalanced, but scheduler
                                won't make it *more* imbalanced.
                                It's a required field.
                              type: string
                          required:
                          - maxSkew
                          - topologyKey
                          - whenUnsatisfiable
                          type: object
                        maxItems: 16
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  replicas:
                    description: Fixed number of proxy pods. Default 2, unless autoscaling
                      is set.
                    format: int32
                    maximum: 1000
                    minimum: 1
                    type: integer
                type: object
                x-kubernetes-validations:
                - message: replicas and autoscaling are mutually exclusive
                  rule: '!(has(self.replicas) && has(self.autoscaling))'
              drainSeconds:
                description: |-
                  Seconds that open connections are given to finish when a dedicated proxy stops or replaces a
                  filter chain. Ignored in Shared mode, because Envoy has a single drain time for all listeners.
                  Default 600.
                format: int32
                maximum: 86400
                minimum: 0
                type: integer
              mode:
                description: |-
                  Selects the proxies that serve the Gateway. Shared uses the installation's shared proxy pool.
                  Dedicated deploys proxies for this Gateway only. Default Shared.
                enum:
                - Shared
                - Dedicated
                type: string
              routeScopes:
                description: |-
                  How a listener's routes are split into Envoy route scopes, which are updated independently.
                  Single uses one scope for all hosts. PerHost uses one scope per host. Auto uses Single for up to
                  200 hosts per listener and PerHost above that. Default Auto.
                enum:
                - Auto
                - Single
                - PerHost
                type: string
              service:
                description: Settings for the Service that exposes the Gateway.
                properties:
                  allocateLoadBalancerNodePorts:
                    description: |-
                      Whether a Service of type LoadBalancer gets node ports. Set it to false only if the load balancer
                      sends traffic directly to pods. Default true.
                    type: boolean
                  annotations:
                    additionalProperties:
                      type: string
                    description: Annotations to add to the Service. Default none.
                    maxProperties: 64
                    type: object
                  externalTrafficPolicy:
                    description: External traffic policy of the Service. Default Cluster.
                    enum:
                    - Cluster
                    - Local
                    type: string
                  ipFamilies:
                    description: IP families of the Service, primary family first.
                      If unset, Kubernetes chooses them.
                    items:
                      description: |-
                        IPFamily represents the IP Family (IPv4 or IPv6). This type is used
                        to express the family of an IP expressed by a type (e.g. service.spec.ipFamilies).
                      enum:
                      - IPv4
                      - IPv6
                      type: string
                    maxItems: 2
                    type: array
                    x-kubernetes-list-type: atomic
                    x-kubernetes-validations:
                    - message: each IP family may be listed only once
                      rule: size(self) < 2 || self[0] != self[1]
                  ipFamilyPolicy:
                    description: |-
                      IP family policy of the Service. If unset, it is RequireDualStack when ipFamilies has two
                      entries, and otherwise SingleStack.
                    enum:
                    - SingleStack
                    - PreferDualStack
                    - RequireDualStack
                    type: string
                  loadBalancerClass:
                    description: |-
                      Load balancer class of the Service. If empty or unset, the cluster's default load balancer is
                      used.
                    maxLength: 253
                    type: string
                  loadBalancerSourceRanges:
                    description: |-
                      Client address ranges that the load balancer admits. They do not restrict node ports. If empty or
                      unset, all clients are admitted.
                    items:
                      description: CIDR is a range of IPv4 or IPv6 addresses.
                      format: cidr
                      maxLength: 64
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: atomic
                  nodePorts:
                    description: |-
                      Fixed node ports. Kubernetes allocates a node port for each listener port that is not listed.
                      Ignored for type ClusterIP.
                    items:
                      description: NodePort assigns a fixed node port to a listener
                        port.
                      properties:
                        nodePort:
                          description: Port to open on every node. It must be in the
                            cluster's node port range.
                          format: int32
                          maximum: 65535
                          minimum: 1
                          type: integer
                        port:
                          description: Port of a Gateway listener.
                          format: int32
                          maximum: 65535
                          minimum: 1
                          type: integer
                      required:
                      - nodePort
                      - port
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-map-keys:
                    - port
                    x-kubernetes-list-type: map
                    x-kubernetes-validations:
                    - message: each nodePort may be used only once
                      rule: self.all(a, self.exists_one(b, a.nodePort == b.nodePort))
                  type:
                    description: Type of the Service. Default LoadBalancer.
                    enum:
                    - LoadBalancer
                    - ClusterIP
                    - NodePort
                    type: string
                type: object
                x-kubernetes-validations:
                - message: loadBalancerClass requires type LoadBalancer
                  rule: '!has(self.type) || self.type == ''LoadBalancer'' || !has(self.loadBalancerClass)
                    || size(self.loadBalancerClass) == 0'
                - message: loadBalancerSourceRanges requires type LoadBalancer
                  rule: '!has(self.type) || self.type == ''LoadBalancer'' || !has(self.loadBalancerSourceRanges)
                    || size(self.loadBalancerSourceRanges) == 0'
                - message: ipFamilyPolicy SingleStack allows only one entry in ipFamilies
                  rule: '!has(self.ipFamilyPolicy) || self.ipFamilyPolicy != ''SingleStack''
                    || !has(self.ipFamilies) || size(self.ipFamilies) < 2'
            type: object
        type: object
    served: true
    storage: true
    subresources: {}
