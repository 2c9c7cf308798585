# Listener shop/web/443
address:
  socket_address:
    address: 0.0.0.0
    port_value: 10443
connection_balance_config:
  exact_balance: {}
enable_reuse_port: false
filter_chain_matcher:
  matcher_tree:
    exact_match_map:
      map:
        tls:
          matcher:
            matcher_tree:
              custom_match:
                name: server-names
                typed_config:
                  '@type': type.googleapis.com/xds.type.matcher.v3.ServerNameMatcher
                  domain_matchers:
                  - domains:
                    - '*.shop.example'
                    on_match:
                      action:
                        name: shop/web/https|shop.example,*.shop.example,shop/ecdsa,shop/rsa
                        typed_config:
                          '@type': type.googleapis.com/google.protobuf.StringValue
                          value: shop/web/https|shop.example,*.shop.example,shop/ecdsa,shop/rsa
                  - domains:
                    - shop.example
                    on_match:
                      action:
                        name: shop/web/https|shop.example,*.shop.example,shop/ecdsa,shop/rsa
                        typed_config:
                          '@type': type.googleapis.com/google.protobuf.StringValue
                          value: shop/web/https|shop.example,*.shop.example,shop/ecdsa,shop/rsa
              input:
                name: server-name
                typed_config:
                  '@type': type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.ServerNameInput
            on_no_match:
              action:
                name: shop/web/any|shop/any
                typed_config:
                  '@type': type.googleapis.com/google.protobuf.StringValue
                  value: shop/web/any|shop/any
    input:
      name: transport
      typed_config:
        '@type': type.googleapis.com/envoy.extensions.matching.common_inputs.network.v3.TransportProtocolInput
filter_chains:
- filters:
  - name: envoy.filters.network.http_connection_manager
    typed_config:
      differences from the connection manager of listener-http: |
        @@ access_log
         access_log:
         - filter:
        -    and_filter:
        -      filters:
        -      - runtime_filter:
        -          percent_sampled: {}
        -          runtime_key: aether.access_log.enabled.shop/web/80
        -          use_independent_randomness: true
        -      - or_filter:
        -          filters:
        -          - status_code_filter:
        -              comparison:
        -                op: GE
        -                value:
        -                  default_value: 500
        -                  runtime_key: aether.access_log.failure_status
        -          - response_flag_filter: {}
        -          - and_filter:
        -              filters:
        -              - header_filter:
        -                  header:
        -                    name: content-type
        -                    string_match:
        -                      safe_regex:
        -                        regex: application/grpc([+;].*)?
        -              - grpc_status_filter:
        -                  statuses:
        -                  - UNKNOWN
        -                  - DEADLINE_EXCEEDED
        -                  - UNIMPLEMENTED
        -                  - INTERNAL
        -                  - UNAVAILABLE
        -                  - DATA_LOSS
        -              - extension_filter:
        -                  name: envoy.access_loggers.extension_filters.cel
        -                  typed_config:
        -                    '@type': type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
        -                    expression: '"content-type" in response.headers && response.headers["content-type"].startsWith("application/grpc")
        -                      && !response.headers["content-type"].startsWith("application/grpc-web")'
        -          - metadata_filter:
        -              match_if_key_not_found: false
        -              matcher:
        -                filter: aether.firewall
        -                path:
        -                - key: result
        -                value:
        -                  string_match:
        -                    exact: denied
        -          - metadata_filter:
        -              match_if_key_not_found: false
        -              matcher:
        -                filter: aether.firewall
        -                path:
        -                - key: result
        -                value:
        -                  string_match:
        -                    exact: audited
        -          - runtime_filter:
        -              percent_sampled:
        -                numerator: 100
        -              runtime_key: aether.access_log.success_percent.shop/web/80
        -              use_independent_randomness: true
        -  name: envoy.access_loggers.file
        -  typed_config:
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
        -- filter:
        @@ access_log
             runtime_filter:
               percent_sampled: {}
        -      runtime_key: aether.pod_stats.shop/web/80
        +      runtime_key: aether.pod_stats.shop/web/any
        @@ access_log
                   value_format: '%UPSTREAM_CLUSTER%'
                 - name: table
        -          value_format: shop/web/80
        +          value_format: shop/web/any
        @@ access_log
                   value_format: '%UPSTREAM_CLUSTER%'
                 - name: table
        -          value_format: shop/web/80
        +          value_format: shop/web/any
        @@ early_header_mutation_extensions
                 header:
                   key: x-aether-scope
        -          value: shop/web/80|*
        +          value: shop/web/any|*
        @@ http_filters
           typed_config:
             '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSession
        +- disabled: true
        +  name: aether.reconnect
        +  typed_config:
        +    '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
        @@ http_filters
                 typed_config:
                   '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSession
        +      - name: aether.reconnect
        +        typed_config:
        +          '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
        @@ stat_prefix
         server_header_transformation: PASS_THROUGH
         skip_xff_append: true
        -stat_prefix: shop/web/80
        +stat_prefix: shop/web/any
  name: shop/web/any|shop/any
  transport_socket:
    name: envoy.transport_sockets.tls
    typed_config:
      '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
      common_tls_context:
        alpn_protocols:
        - h2
        - http/1.1
        tls_certificate_sds_secret_configs:
        - name: shop/any
          sds_config:
            ads: {}
            initial_fetch_timeout: 5s
            resource_api_version: V3
        tls_params:
          tls_maximum_protocol_version: TLSv1_3
          tls_minimum_protocol_version: TLSv1_2
  transport_socket_connect_timeout: 10s
- filters:
  - name: envoy.filters.network.http_connection_manager
    typed_config:
      differences from the previous connection manager: |
        @@ access_log
             runtime_filter:
               percent_sampled: {}
        -      runtime_key: aether.pod_stats.shop/web/any
        +      runtime_key: aether.pod_stats.shop/web/https
        @@ access_log
                   value_format: '%UPSTREAM_CLUSTER%'
                 - name: table
        -          value_format: shop/web/any
        +          value_format: shop/web/https
        @@ access_log
                   value_format: '%UPSTREAM_CLUSTER%'
                 - name: table
        -          value_format: shop/web/any
        +          value_format: shop/web/https
        @@ early_header_mutation_extensions
                 header:
                   key: x-aether-scope
        -          value: shop/web/any|*
        +          value: shop/web/https|*
        @@ stat_prefix
         server_header_transformation: PASS_THROUGH
         skip_xff_append: true
        -stat_prefix: shop/web/any
        +stat_prefix: shop/web/https
  name: shop/web/https|shop.example,*.shop.example,shop/ecdsa,shop/rsa
  transport_socket:
    name: envoy.transport_sockets.tls
    typed_config:
      '@type': type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
      common_tls_context:
        alpn_protocols:
        - h2
        - http/1.1
        tls_certificate_sds_secret_configs:
        - name: shop/ecdsa
          sds_config:
            ads: {}
            initial_fetch_timeout: 5s
            resource_api_version: V3
        - name: shop/rsa
          sds_config:
            ads: {}
            initial_fetch_timeout: 5s
            resource_api_version: V3
        tls_params:
          tls_maximum_protocol_version: TLSv1_3
          tls_minimum_protocol_version: TLSv1_2
  transport_socket_connect_timeout: 10s
listener_filters:
- name: envoy.filters.listener.tls_inspector
  typed_config:
    '@type': type.googleapis.com/envoy.extensions.filters.listener.tls_inspector.v3.TlsInspector
listener_filters_timeout: 10s
name: shop/web/443
per_connection_buffer_limit_bytes: 32768
