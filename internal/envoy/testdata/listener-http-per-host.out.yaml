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
        @@ early_header_mutation_extensions
                 key_matcher:
                   prefix: x-envoy-
        -    - remove_on_match:
        -        key_matcher:
        -          prefix: x-forwarded-
        -    - remove: forwarded
        -    - remove: x-real-ip
        @@ early_header_mutation_extensions
                 header:
                   key: x-aether-scope
        -          value: shop/web/80|*
        +          value: shop/web/80|%REQ(:AUTHORITY)%
        @@ early_header_mutation_extensions
                   value: "2"
             - append:
        +        append_action: ADD_IF_ABSENT
        @@ early_header_mutation_extensions
                   key: x-forwarded-for
                   value: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
        +    - append:
        +        append_action: OVERWRITE_IF_EXISTS_OR_ADD
        +        header:
        +          key: x-forwarded-for
        +          value: '%CEL((request.headers[''x-forwarded-for''].matches(r''(?:(?:\.\d+:\d|\[|\w:\d{5})\C*){1}'')
        +            ? re.extract(request.headers[''x-forwarded-for''], r''^(?:(\C*)(?:(\.\d+):\d+|\[([\w:.]+)\](?::\d+)?|(\w):\d{5}))?(\C*)$'',
        +            r''\1\2\3\4\5'') : ''''))%'
        @@ use_remote_address
         - upgrade_type: websocket
         use_remote_address: true
        +xff_num_trusted_hops: 2
  name: shop/web/80
name: shop/web/80
per_connection_buffer_limit_bytes: 32768
