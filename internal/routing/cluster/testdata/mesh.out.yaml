'@type': type.googleapis.com/envoy.config.cluster.v3.Cluster
circuitBreakers:
  thresholds:
  - maxConnections: 65536
    maxPendingRequests: 65536
    maxRequests: 65536
    maxRetries: 65536
commonLbConfig:
  healthyPanicThreshold:
    value: 50
  updateMergeWindow: 0s
connectTimeout: 2.500s
edsClusterConfig:
  edsConfig:
    ads: {}
    initialFetchTimeout: 5s
    resourceApiVersion: V3
  serviceName: shop/ipv6/80|mesh-6fa46186c90f2ecd
lbPolicy: LEAST_REQUEST
name: shop/ipv6/80
outlierDetection:
  baseEjectionTime: 10s
  consecutiveLocalOriginFailure: 3
  enforcingConsecutive5xx: 0
  enforcingFailurePercentageLocalOrigin: 100
  enforcingLocalOriginSuccessRate: 0
  enforcingSuccessRate: 0
  failurePercentageMinimumHosts: 1
  failurePercentageRequestVolume: 4
  failurePercentageThreshold: 40
  interval: 5s
  maxEjectionPercent: 100
  maxEjectionTime: 30s
  splitExternalLocalOriginErrors: true
perConnectionBufferLimitBytes: 32768
transportSocketMatches:
- match:
    mesh: true
  name: mesh
  transportSocket:
    name: envoy.transport_sockets.tls
    typedConfig:
      '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
      autoHostSni: true
      commonTlsContext:
        alpnProtocols:
        - http/1.1
        combinedValidationContext:
          defaultValidationContext:
            matchTypedSubjectAltNames:
            - matcher:
                exact: spiffe://td/ns/shop/sa/cart
              sanType: URI
          validationContextSdsSecretConfig:
            name: aether-proxy-roots
            sdsConfig:
              ads: {}
              initialFetchTimeout: 5s
              resourceApiVersion: V3
        tlsCertificateSdsSecretConfigs:
        - name: aether-proxy-svid
          sdsConfig:
            ads: {}
            initialFetchTimeout: 5s
            resourceApiVersion: V3
        tlsParams:
          tlsMaximumProtocolVersion: TLSv1_3
          tlsMinimumProtocolVersion: TLSv1_3
      maxSessionKeys: 0
type: EDS
typedExtensionProtocolOptions:
  envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
    '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
    commonHttpProtocolOptions:
      idleTimeout: 1s
      maxHeadersCount: 500
      maxResponseHeadersKb: 80
    explicitHttpConfig:
      httpProtocolOptions:
        enableTrailers: true
    httpFilters:
    - name: aether.retriable
      typedConfig:
        '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
        mutations:
          responseMutations:
          - remove: proxy-connection
          - append:
              header:
                key: proxy-connection
                value: '%RESP(x-aether-retriable)%'
          - remove: x-aether-retriable
    - name: envoy.filters.http.upstream_codec
      typedConfig:
        '@type': type.googleapis.com/envoy.extensions.filters.http.upstream_codec.v3.UpstreamCodec
    retryPolicy:
      hostSelectionRetryMaxAttempts: "50"
      numRetries: 5
      retriableHeaders:
      - name: proxy-connection
        presentMatch: true
      retriableRequestHeaders:
      - invertMatch: true
        name: x-envoy-max-retries
        stringMatch:
          exact: "0"
        treatMissingHeaderAsEmpty: true
      retryBackOff:
        baseInterval: 0.001s
        maxInterval: 0.001s
      retryHostPredicate:
      - name: envoy.retry_host_predicates.previous_hosts
        typedConfig:
          '@type': type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
      retryOn: connect-failure,refused-stream,reset-before-request,retriable-headers
upstreamBindConfig:
  socketOptions:
  - intValue: "65536"
    level: "6"
    name: "25"
  - intValue: "90000"
    level: "6"
    name: "18"
upstreamConnectionOptions:
  tcpKeepalive:
    keepaliveInterval: 4
    keepaliveProbes: 4
    keepaliveTime: 10
---
'@type': type.googleapis.com/envoy.config.cluster.v3.Cluster
circuitBreakers:
  thresholds:
  - maxConnections: 65536
    maxPendingRequests: 65536
    maxRequests: 65536
    maxRetries: 65536
commonLbConfig:
  healthyPanicThreshold:
    value: 50
  updateMergeWindow: 0s
connectTimeout: 2.500s
edsClusterConfig:
  edsConfig:
    ads: {}
    initialFetchTimeout: 5s
    resourceApiVersion: V3
  serviceName: shop/mixed/80|mesh-d9b951be50946e82
lbPolicy: LEAST_REQUEST
name: shop/mixed/80
outlierDetection:
  baseEjectionTime: 10s
  consecutiveLocalOriginFailure: 3
  enforcingConsecutive5xx: 0
  enforcingFailurePercentageLocalOrigin: 100
  enforcingLocalOriginSuccessRate: 0
  enforcingSuccessRate: 0
  failurePercentageMinimumHosts: 1
  failurePercentageRequestVolume: 4
  failurePercentageThreshold: 40
  interval: 5s
  maxEjectionPercent: 100
  maxEjectionTime: 30s
  splitExternalLocalOriginErrors: true
perConnectionBufferLimitBytes: 32768
transportSocketMatches:
- match:
    mesh: true
  name: mesh
  transportSocket:
    name: envoy.transport_sockets.tls
    typedConfig:
      '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext
      autoHostSni: true
      commonTlsContext:
        alpnProtocols:
        - http/1.1
        combinedValidationContext:
          defaultValidationContext:
            matchTypedSubjectAltNames:
            - matcher:
                exact: spiffe://td/ns/shop/sa/cart
              sanType: URI
            - matcher:
                exact: spiffe://td/ns/shop/sa/default
              sanType: URI
          validationContextSdsSecretConfig:
            name: aether-proxy-roots
            sdsConfig:
              ads: {}
              initialFetchTimeout: 5s
              resourceApiVersion: V3
        tlsCertificateSdsSecretConfigs:
        - name: aether-proxy-svid
          sdsConfig:
            ads: {}
            initialFetchTimeout: 5s
            resourceApiVersion: V3
        tlsParams:
          tlsMaximumProtocolVersion: TLSv1_3
          tlsMinimumProtocolVersion: TLSv1_3
      maxSessionKeys: 0
type: EDS
typedExtensionProtocolOptions:
  envoy.extensions.upstreams.http.v3.HttpProtocolOptions:
    '@type': type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions
    commonHttpProtocolOptions:
      idleTimeout: 1s
      maxHeadersCount: 500
      maxResponseHeadersKb: 80
    explicitHttpConfig:
      httpProtocolOptions:
        enableTrailers: true
    httpFilters:
    - name: aether.retriable
      typedConfig:
        '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
        mutations:
          responseMutations:
          - remove: proxy-connection
          - append:
              header:
                key: proxy-connection
                value: '%RESP(x-aether-retriable)%'
          - remove: x-aether-retriable
    - name: envoy.filters.http.upstream_codec
      typedConfig:
        '@type': type.googleapis.com/envoy.extensions.filters.http.upstream_codec.v3.UpstreamCodec
    retryPolicy:
      hostSelectionRetryMaxAttempts: "50"
      numRetries: 5
      retriableHeaders:
      - name: proxy-connection
        presentMatch: true
      retriableRequestHeaders:
      - invertMatch: true
        name: x-envoy-max-retries
        stringMatch:
          exact: "0"
        treatMissingHeaderAsEmpty: true
      retryBackOff:
        baseInterval: 0.001s
        maxInterval: 0.001s
      retryHostPredicate:
      - name: envoy.retry_host_predicates.previous_hosts
        typedConfig:
          '@type': type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
      retryOn: connect-failure,refused-stream,reset-before-request,retriable-headers
upstreamBindConfig:
  socketOptions:
  - intValue: "65536"
    level: "6"
    name: "25"
  - intValue: "90000"
    level: "6"
    name: "18"
upstreamConnectionOptions:
  tcpKeepalive:
    keepaliveInterval: 4
    keepaliveProbes: 4
    keepaliveTime: 10
---
'@type': type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment
clusterName: shop/ipv6/80|mesh-6fa46186c90f2ecd
endpoints:
- lbEndpoints:
  - endpoint:
      address:
        socketAddress:
          address: fd00::1
          portValue: 18008
      hostname: "8080"
    metadata:
      filterMetadata:
        envoy.transport_socket_match:
          mesh: true
  locality: {}
---
'@type': type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment
clusterName: shop/mixed/80|mesh-d9b951be50946e82
endpoints:
- lbEndpoints:
  - endpoint:
      address:
        socketAddress:
          address: 10.0.0.1
          portValue: 18008
      hostname: "8080"
    metadata:
      filterMetadata:
        aether:
          namespace: shop
          pod: a
        envoy.transport_socket_match:
          mesh: true
  - endpoint:
      address:
        socketAddress:
          address: 10.0.0.2
          portValue: 18008
      hostname: "8080"
    metadata:
      filterMetadata:
        envoy.transport_socket_match:
          mesh: true
  - endpoint:
      address:
        socketAddress:
          address: 10.0.0.4
          portValue: 8080
    metadata:
      filterMetadata:
        aether:
          namespace: shop
          pod: outside
  locality: {}
---
'@type': type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment
clusterName: shop/waiting/80
---
# spec.rules[0].backendRefs[2]: NoEndpoints: Service shop/waiting port 80 has no endpoints, so requests to it get 503: the targetRef of each ready endpoint names a pod that does not exist or does not have the endpoint's address
# spec.rules[0].backendRefs[4]: StrictMTLS: Service shop/secure port 80: its pods accept only the mesh's mutual TLS, but BackendTLSPolicy shop/secure bypasses the mesh, so requests to them fail; remove the policy, or label namespace shop aether.io/mtls=permissive
