# Listener shop/web/80
address:
  socket_address:
    address: 0.0.0.0
    port_value: 10080
connection_balance_config:
  exact_balance: {}
enable_reuse_port: false
filter_chain_matcher:
  on_no_match:
    action:
      name: shop/web/80
      typed_config:
        '@type': type.googleapis.com/google.protobuf.StringValue
        value: shop/web/80
filter_chains:
- filters:
  - name: envoy.filters.network.http_connection_manager
    typed_config:
      differences from the connection manager of listener-http: |
        @@ access_log
                       runtime_key: aether.access_log.success_percent.shop/web/80
                       use_independent_randomness: true
        -  name: envoy.access_loggers.file
        +  name: envoy.access_loggers.open_telemetry
        @@ access_log
           typed_config:
        -    '@type': type.googleapis.com/envoy.extensions.access_loggers.file.v3.FileAccessLog
        -    log_format:
        -      json_format:
        -        bytes_received: '%BYTES_RECEIVED%'
        -        bytes_sent: '%BYTES_SENT%'
        -        client_address: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
        -        details: '%RESPONSE_CODE_DETAILS%'
        -        duration_ms: '%DURATION%'
        -        firewall: '%DYNAMIC_METADATA(aether.firewall:result)%'
        -        firewall_rules: '%DYNAMIC_METADATA(aether.firewall:rules)%'
        -        firewall_skipped: '%FILTER_STATE(aether.policy.firewall:FIELD:failed_open)%'
        -        flags: '%RESPONSE_FLAGS%'
        -        grpc_status: '%GRPC_STATUS(SNAKE_STRING)%'
        -        host: '%REQ(:AUTHORITY)%'
        -        method: '%REQ(:METHOD)%'
        -        path: '%PATH(NQ:ORIG_OR_PATH)%'
        -        processor_skipped: '%FILTER_STATE(aether.policy.process:FIELD:failed_open)%'
        -        protocol: '%PROTOCOL%'
        -        request_id: '%REQ(X-REQUEST-ID)%'
        -        route: '%ROUTE_NAME%'
        -        status: '%RESPONSE_CODE%'
        -        table: shop/web/80
        -        time: '%START_TIME%'
        -        tls_server_name: '%REQUESTED_SERVER_NAME%'
        -        tls_version: '%DOWNSTREAM_TLS_VERSION%'
        -        upstream_cluster: '%UPSTREAM_CLUSTER%'
        -        upstream_failure: '%UPSTREAM_TRANSPORT_FAILURE_REASON%'
        -        upstream_host: '%UPSTREAM_HOST%'
        -        user_agent: '%REQ(USER-AGENT)%'
        -    path: /dev/stdout
        +    '@type': type.googleapis.com/envoy.extensions.access_loggers.open_telemetry.v3.OpenTelemetryAccessLogConfig
        +    attributes:
        +      values:
        +      - key: aether.duration_ms
        +        value:
        +          string_value: '%DURATION%'
        +      - key: aether.firewall.result
        +        value:
        +          string_value: '%DYNAMIC_METADATA(aether.firewall:result)%'
        +      - key: aether.firewall.rules
        +        value:
        +          string_value: '%DYNAMIC_METADATA(aether.firewall:rules)%'
        +      - key: aether.firewall.skipped
        +        value:
        +          string_value: '%FILTER_STATE(aether.policy.firewall:FIELD:failed_open)%'
        +      - key: aether.processor.skipped
        +        value:
        +          string_value: '%FILTER_STATE(aether.policy.process:FIELD:failed_open)%'
        +      - key: aether.request_id
        +        value:
        +          string_value: '%REQ(X-REQUEST-ID)%'
        +      - key: aether.route
        +        value:
        +          string_value: '%ROUTE_NAME%'
        +      - key: aether.table
        +        value:
        +          string_value: shop/web/80
        +      - key: client.address
        +        value:
        +          string_value: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
        +      - key: envoy.response_code_detail
        +        value:
        +          string_value: '%RESPONSE_CODE_DETAILS%'
        +      - key: envoy.response_flags
        +        value:
        +          string_value: '%RESPONSE_FLAGS%'
        +      - key: envoy.upstream_cluster
        +        value:
        +          string_value: '%UPSTREAM_CLUSTER%'
        +      - key: envoy.upstream_failure
        +        value:
        +          string_value: '%UPSTREAM_TRANSPORT_FAILURE_REASON%'
        +      - key: envoy.upstream_host
        +        value:
        +          string_value: '%UPSTREAM_HOST%'
        +      - key: http.request.body.size
        +        value:
        +          string_value: '%BYTES_RECEIVED%'
        +      - key: http.request.method
        +        value:
        +          string_value: '%REQ(:METHOD)%'
        +      - key: http.response.body.size
        +        value:
        +          string_value: '%BYTES_SENT%'
        +      - key: http.response.status_code
        +        value:
        +          string_value: '%RESPONSE_CODE%'
        +      - key: network.peer.address
        +        value:
        +          string_value: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%'
        +      - key: network.protocol.name
        +        value:
        +          string_value: http
        +      - key: network.protocol.version
        +        value:
        +          string_value: '%CEL(request.protocol == ''HTTP/2'' ? ''2'' : request.protocol
        +            == ''HTTP/3'' ? ''3'' : request.protocol == ''HTTP/1.0'' ? ''1.0''
        +            : ''1.1'')%'
        +      - key: rpc.response.status_code
        +        value:
        +          string_value: '%GRPC_STATUS(SNAKE_STRING)%'
        +      - key: server.address
        +        value:
        +          string_value: '%REQ(:AUTHORITY)%'
        +      - key: server.port
        +        value:
        +          string_value: "80"
        +      - key: tls.client.server_name
        +        value:
        +          string_value: '%REQUESTED_SERVER_NAME%'
        +      - key: tls.protocol.version
        +        value:
        +          string_value: '%DOWNSTREAM_TLS_VERSION%'
        +      - key: url.path
        +        value:
        +          string_value: '%PATH(NQ:ORIG_OR_PATH)%'
        +      - key: url.scheme
        +        value:
        +          string_value: '%REQ(:SCHEME)%'
        +      - key: user_agent.original
        +        value:
        +          string_value: '%REQ(USER-AGENT)%'
        +    body:
        +      string_value: '%REQ(:METHOD)% %PATH(NQ:ORIG_OR_PATH)% %RESPONSE_CODE%'
        +    buffer_flush_interval: 1s
        +    buffer_size_bytes: 16384
        +    disable_builtin_labels: true
        +    grpc_service:
        +      envoy_grpc:
        +        cluster_name: aether-otel
        +        skip_envoy_headers: true
        +    log_name: shop/web/80
        +    resource_attributes:
        +      values:
        +      - key: service.name
        +        value:
        +          string_value: web
        +    resource_detectors:
        +    - name: envoy.tracers.opentelemetry.resource_detectors.static_config
        +      typed_config:
        +        '@type': type.googleapis.com/envoy.extensions.tracers.opentelemetry.resource_detectors.v3.StaticConfigResourceDetectorConfig
        +        attributes:
        +          service.namespace: shop
        +    - name: envoy.tracers.opentelemetry.resource_detectors.environment
        +      typed_config:
        +        '@type': type.googleapis.com/envoy.extensions.tracers.opentelemetry.resource_detectors.v3.EnvironmentResourceDetectorConfig
        +    stat_prefix: shop/web/80.
        @@ early_header_mutation_extensions
                   value: '%REQ(:AUTHORITY)%'
             - append:
                 header:
        +          key: x-forwarded-port
        +          value: "80"
        +    - append:
        +        header:
        @@ early_header_mutation_extensions
                   key: x-forwarded-for
                   value: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
        +    - remove: x-aether-traceparent
        +    - append:
        +        header:
        +          key: x-aether-traceparent
        +          value: '%REQ(traceparent)%'
        +    - remove: traceparent
        +    - remove: x-aether-tracestate
        +    - append:
        +        header:
        +          key: x-aether-tracestate
        +          value: '%REQ(tracestate)%'
        +    - remove: tracestate
        @@ http_filters
             '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
             mutations:
        +      request_mutations:
        +      - append:
        +          header:
        +            key: traceparent
        +            value: '%REQ(x-aether-traceparent)%'
        +      - remove: x-aether-traceparent
        +      - append:
        +          header:
        +            key: tracestate
        +            value: '%REQ(x-aether-tracestate)%'
        +      - remove: x-aether-tracestate
        @@ http_filters
                     key: proxy-connection
                     value: '%REQUEST_DURATION%;'
        +- name: aether.trace
        +  typed_config:
        +    '@type': type.googleapis.com/envoy.extensions.common.matching.v3.ExtensionWithMatcher
        +    extension_config:
        +      name: aether.trace
        +      typed_config:
        +        '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
        +    xds_matcher:
        +      matcher_list:
        +        matchers:
        +        - on_match:
        +            action:
        +              name: aether.trace
        +              typed_config:
        +                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.ExecuteFilterAction
        +                filter_chain:
        +                  typed_config:
        +                  - name: aether.trace.mark
        +                    typed_config:
        +                      '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
        +                      mutations:
        +                        request_mutations:
        +                        - append:
        +                            append_action: OVERWRITE_IF_EXISTS_OR_ADD
        +                            header:
        +                              key: x-envoy-force-trace
        +                              value: "true"
        +                        - append:
        +                            append_action: OVERWRITE_IF_EXISTS_OR_ADD
        +                            header:
        +                              key: traceparent
        +                              value: 00-%TRACE_ID%-%SPAN_ID%-01
        +                        - remove: tracestate
        +                  - name: aether.trace.again
        +                    typed_config:
        +                      '@type': type.googleapis.com/envoy.extensions.filters.http.set_filter_state.v3.Config
        +                      clear_route_cache: true
        +                      on_request_headers:
        +                      - factory_key: envoy.string
        +                        format_string:
        +                          text_format_source:
        +                            inline_string: traced
        +                        object_key: aether.trace
        +                sample_percent:
        +                  default_value:
        +                    denominator: MILLION
        +                  runtime_key: aether.trace.sample.shop/web/80
        +          predicate:
        +            single_predicate:
        +              input:
        +                name: scope
        +                typed_config:
        +                  '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
        +                  header_name: x-aether-scope
        +              value_match:
        +                prefix: shop/web/80|
        @@ stream_flush_timeout
         stat_prefix: shop/web/80
         stream_flush_timeout: 86400s
        +tracing:
        +  client_sampling: {}
        +  custom_tags:
        +  - tag: aether.duration_ms
        +    value: '%DURATION%'
        +  - tag: aether.firewall.result
        +    value: '%DYNAMIC_METADATA(aether.firewall:result)%'
        +  - tag: aether.firewall.rules
        +    value: '%DYNAMIC_METADATA(aether.firewall:rules)%'
        +  - tag: aether.firewall.skipped
        +    value: '%FILTER_STATE(aether.policy.firewall:FIELD:failed_open)%'
        +  - tag: aether.processor.skipped
        +    value: '%FILTER_STATE(aether.policy.process:FIELD:failed_open)%'
        +  - tag: aether.request_id
        +    value: '%REQ(X-REQUEST-ID)%'
        +  - tag: aether.route
        +    value: '%ROUTE_NAME%'
        +  - tag: aether.table
        +    value: shop/web/80
        +  - tag: client.address
        +    value: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
        +  - tag: envoy.response_code_detail
        +    value: '%RESPONSE_CODE_DETAILS%'
        +  - tag: envoy.response_flags
        +    value: '%RESPONSE_FLAGS%'
        +  - tag: envoy.upstream_cluster
        +    value: '%UPSTREAM_CLUSTER%'
        +  - tag: envoy.upstream_failure
        +    value: '%UPSTREAM_TRANSPORT_FAILURE_REASON%'
        +  - tag: envoy.upstream_host
        +    value: '%UPSTREAM_HOST%'
        +  - tag: grpc.path
        +    value: '%PATH(NQ:ORIG_OR_PATH)%'
        +  - tag: http.request.body.size
        +    value: '%BYTES_RECEIVED%'
        +  - tag: http.request.method
        +    value: '%REQ(:METHOD)%'
        +  - tag: http.response.body.size
        +    value: '%BYTES_SENT%'
        +  - tag: http.response.status_code
        +    value: '%RESPONSE_CODE%'
        +  - tag: http.url
        +    value: '%REQ(:SCHEME)%://%REQ(:AUTHORITY)%%PATH(NQ:ORIG_OR_PATH)%'
        +  - tag: network.peer.address
        +    value: '%DOWNSTREAM_DIRECT_REMOTE_ADDRESS_WITHOUT_PORT%'
        +  - tag: network.protocol.name
        +    value: http
        +  - tag: network.protocol.version
        +    value: '%CEL(request.protocol == ''HTTP/2'' ? ''2'' : request.protocol ==
        +      ''HTTP/3'' ? ''3'' : request.protocol == ''HTTP/1.0'' ? ''1.0'' : ''1.1'')%'
        +  - tag: rpc.response.status_code
        +    value: '%GRPC_STATUS(SNAKE_STRING)%'
        +  - tag: server.address
        +    value: '%REQ(:AUTHORITY)%'
        +  - tag: server.port
        +    value: "80"
        +  - tag: tls.client.server_name
        +    value: '%REQUESTED_SERVER_NAME%'
        +  - tag: tls.protocol.version
        +    value: '%DOWNSTREAM_TLS_VERSION%'
        +  - tag: url.path
        +    value: '%PATH(NQ:ORIG_OR_PATH)%'
        +  - tag: url.scheme
        +    value: '%REQ(:SCHEME)%'
        +  - tag: user_agent.original
        +    value: '%REQ(USER-AGENT)%'
        +  no_context_propagation: true
        +  operation: '%REQ(:METHOD)% %ROUTE_NAME%'
        +  provider:
        +    name: envoy.tracers.opentelemetry
        +    typed_config:
        +      '@type': type.googleapis.com/envoy.config.trace.v3.OpenTelemetryConfig
        +      grpc_service:
        +        envoy_grpc:
        +          cluster_name: aether-otel
        +          skip_envoy_headers: true
        +      max_cache_size: 1024
        +      resource_detectors:
        +      - name: envoy.tracers.opentelemetry.resource_detectors.static_config
        +        typed_config:
        +          '@type': type.googleapis.com/envoy.extensions.tracers.opentelemetry.resource_detectors.v3.StaticConfigResourceDetectorConfig
        +          attributes:
        +            service.namespace: shop
        +      - name: envoy.tracers.opentelemetry.resource_detectors.environment
        +        typed_config:
        +          '@type': type.googleapis.com/envoy.extensions.tracers.opentelemetry.resource_detectors.v3.EnvironmentResourceDetectorConfig
        +      service_name: web
        +  random_sampling: {}
  name: shop/web/80
name: shop/web/80
per_connection_buffer_limit_bytes: 32768
