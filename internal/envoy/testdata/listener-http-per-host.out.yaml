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
      '@type': type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
      access_log:
      - filter:
          runtime_filter:
            percent_sampled: {}
            runtime_key: aether.pod_stats.shop/web/80
            use_independent_randomness: true
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          counters:
          - stat:
              name: requests_total
              tags:
              - name: code
                value_format: '%RESPONSE_CODE%'
              - name: source_pod
                value_format: '%CEL(xds.node.id)%'
              - name: destination_pod
                value_format: '%UPSTREAM_METADATA(aether:pod)%'
              - name: destination_namespace
                value_format: '%UPSTREAM_METADATA(aether:namespace)%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
              - name: table
                value_format: shop/web/80
            value_fixed: "1"
          histograms:
          - stat:
              name: request_duration_ms
              tags:
              - name: source_pod
                value_format: '%CEL(xds.node.id)%'
              - name: destination_pod
                value_format: '%UPSTREAM_METADATA(aether:pod)%'
              - name: destination_namespace
                value_format: '%UPSTREAM_METADATA(aether:namespace)%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
              - name: table
                value_format: shop/web/80
            unit: Milliseconds
            value_format: '%DURATION%'
          stats_scope:
            enable_eviction: true
            max_counters: 2000
            max_histograms: 2000
            prefix: aether_pod
      - filter:
          runtime_filter:
            percent_sampled: {}
            runtime_key: aether.top.enabled
            use_independent_randomness: true
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          counters:
          - stat:
              name: requests
              tags:
              - name: gateway
                value_format: shop/web
              - name: route
                value_format: '%ROUTE_NAME%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
              - name: code
                value_format: '%RESPONSE_CODE%'
              - name: grpc
                value_format: '%GRPC_STATUS_NUMBER%'
              - name: flags
                value_format: '%RESPONSE_FLAGS%'
              - name: access
                value_format: '%RESP(x-aether-access):1%'
              - name: tls
                value_format: '%UPSTREAM_TLS_VERSION%'
              - name: mesh
                value_format: '%UPSTREAM_METADATA(envoy.transport_socket_match:mesh)%'
              - name: plain
                value_format: '%UPSTREAM_PROTOCOL%'
            value_fixed: "1"
          stats_scope:
            enable_eviction: true
            max_counters: 8000
            max_gauges: 2000
            max_histograms: 2000
            prefix: aether_top
            sharing_name: aether_top
      - filter:
          and_filter:
            filters:
            - runtime_filter:
                percent_sampled: {}
                runtime_key: aether.top.enabled
                use_independent_randomness: true
            - status_code_filter:
                comparison:
                  op: GE
                  value:
                    default_value: 100
                    runtime_key: aether.top.min_status
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          histograms:
          - stat:
              name: latency_us
              tags:
              - name: gateway
                value_format: shop/web
              - name: route
                value_format: '%ROUTE_NAME%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
            unit: Microseconds
            value_format: '%COMMON_DURATION(DS_RX_BEG:DS_TX_BEG:us)%'
          stats_scope:
            enable_eviction: true
            max_counters: 8000
            max_gauges: 2000
            max_histograms: 2000
            prefix: aether_top
            sharing_name: aether_top
      - filter:
          and_filter:
            filters:
            - runtime_filter:
                percent_sampled: {}
                runtime_key: aether.top.enabled
                use_independent_randomness: true
            - or_filter:
                filters:
                - status_code_filter:
                    comparison:
                      op: GE
                      value:
                        default_value: 400
                        runtime_key: aether.top.error_status
                - response_flag_filter: {}
                - and_filter:
                    filters:
                    - header_filter:
                        header:
                          name: content-type
                          string_match:
                            prefix: application/grpc
                    - grpc_status_filter:
                        exclude: true
                        statuses:
                        - OK
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          counters:
          - stat:
              name: errors
              tags:
              - name: gateway
                value_format: shop/web
              - name: route
                value_format: '%ROUTE_NAME%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
              - name: code
                value_format: '%RESPONSE_CODE%'
              - name: grpc
                value_format: '%GRPC_STATUS_NUMBER%'
              - name: flags
                value_format: '%RESPONSE_FLAGS%'
              - name: access
                value_format: '%RESP(x-aether-access):1%'
              - name: tls
                value_format: '%UPSTREAM_TLS_VERSION%'
              - name: mesh
                value_format: '%UPSTREAM_METADATA(envoy.transport_socket_match:mesh)%'
              - name: plain
                value_format: '%UPSTREAM_PROTOCOL%'
              - name: address
                value_format: '%UPSTREAM_HOST%'
              - name: target_port
                value_format: '%UPSTREAM_HOST_NAME%'
              - name: namespace
                value_format: '%UPSTREAM_METADATA(aether:namespace)%'
              - name: pod
                value_format: '%UPSTREAM_METADATA(aether:pod)%'
              - name: details
                value_format: '%CEL(response.code_details):1000%'
              - name: version
                value_format: '%UPSTREAM_PROTOCOL%'
              - name: peer_failure
                value_format: '%DYNAMIC_METADATA(aether.failure:reason):200%'
            value_fixed: "1"
          stats_scope:
            enable_eviction: true
            max_counters: 2000
            prefix: aether_top
            sharing_name: errors
      - filter:
          runtime_filter:
            percent_sampled: {}
            runtime_key: aether.top.enabled
            use_independent_randomness: true
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          counters:
          - stat:
              name: endpoints
              tags:
              - name: address
                value_format: '%UPSTREAM_HOST%'
              - name: target_port
                value_format: '%UPSTREAM_HOST_NAME%'
              - name: namespace
                value_format: '%UPSTREAM_METADATA(aether:namespace)%'
              - name: pod
                value_format: '%UPSTREAM_METADATA(aether:pod)%'
              - name: cluster
                value_format: '%UPSTREAM_CLUSTER%'
              - name: code
                value_format: '%RESPONSE_CODE%'
              - name: grpc
                value_format: '%GRPC_STATUS_NUMBER%'
              - name: flags
                value_format: '%RESPONSE_FLAGS%'
              - name: access
                value_format: '%RESP(x-aether-access):1%'
            value_fixed: "1"
          stats_scope:
            enable_eviction: true
            max_counters: 4000
            prefix: aether_top
            sharing_name: endpoints
      - filter:
          and_filter:
            filters:
            - runtime_filter:
                percent_sampled: {}
                runtime_key: aether.top.enabled
                use_independent_randomness: true
            - or_filter:
                filters:
                - status_code_filter:
                    comparison:
                      value:
                        default_value: 404
                        runtime_key: aether.top.unmatched_status
                - header_filter:
                    header:
                      name: content-type
                      string_match:
                        prefix: application/grpc
            - extension_filter:
                name: envoy.access_loggers.extension_filters.cel
                typed_config:
                  '@type': type.googleapis.com/envoy.extensions.access_loggers.filters.cel.v3.ExpressionFilter
                  expression: (!has(xds.route_name) || xds.route_name.endsWith('|404'))
        name: envoy.access_loggers.stats
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.stats.v3.Config
          counters:
          - stat:
              name: unmatched
              tags:
              - name: gateway
                value_format: shop/web
              - name: authority
                value_format: '%REQ(:AUTHORITY):260%'
              - name: path
                value_format: '%PATH(NQ:PATH):200%'
            value_fixed: "1"
          stats_scope:
            enable_eviction: true
            max_counters: 500
            prefix: aether_top
            sharing_name: unmatched
      - filter:
          status_code_filter:
            comparison:
              op: GE
              value:
                default_value: 1000
                runtime_key: aether.tap.min_status
        name: envoy.access_loggers.http_grpc
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.access_loggers.grpc.v3.HttpGrpcAccessLogConfig
          common_config:
            buffer_flush_interval: 0.500s
            buffer_size_bytes: 65536
            custom_tags:
            - tag: tap
              value: |-
                %FILTER_CHAIN_NAME%

                %ROUTE_NAME%
                %UPSTREAM_CLUSTER%
                %RESPONSE_CODE%
                %GRPC_STATUS_NUMBER%
                %RESPONSE_FLAGS%
                %UPSTREAM_TLS_VERSION%
                %UPSTREAM_METADATA(envoy.transport_socket_match:mesh)%
                %UPSTREAM_PROTOCOL%
                %REQ(:METHOD)%
                %UPSTREAM_REMOTE_ADDRESS%
                %RESPONSE_CODE_DETAILS%
                %FILTER_STATE(aether.target:PLAIN)%
                %RESP(x-aether-access):1%
                %UPSTREAM_HOST%
                %UPSTREAM_HOST_NAME%
                %UPSTREAM_METADATA(aether:namespace)%
                %UPSTREAM_METADATA(aether:pod)%
                %UPSTREAM_PROTOCOL%
                %DYNAMIC_METADATA(aether.failure:reason):200%
                %DYNAMIC_METADATA(aether.firewall:result)%
                %DYNAMIC_METADATA(aether.firewall:rules)%
                %FILTER_STATE(aether.policy.firewall:FIELD:failed_open)%
                %FILTER_STATE(aether.policy.process:FIELD:failed_open)%
            grpc_service:
              envoy_grpc:
                cluster_name: aether-xds
            log_name: tap
            transport_api_version: V3
      common_http_protocol_options:
        headers_with_underscores_action: DROP_HEADER
        max_headers_count: 500
      delayed_close_timeout: 0s
      early_header_mutation_extensions:
      - name: envoy.http.early_header_mutation.header_mutation
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.http.early_header_mutation.header_mutation.v3.HeaderMutation
          mutations:
          - remove_on_match:
              key_matcher:
                prefix: x-envoy-
          - append:
              append_action: OVERWRITE_IF_EXISTS_OR_ADD
              header:
                key: x-aether-scope
                value: shop/web/80|%REQ(:AUTHORITY)%
          - append:
              header:
                key: x-envoy-aether-policy
                value: "2"
          - append:
              append_action: ADD_IF_ABSENT
              header:
                key: x-forwarded-host
                value: '%REQ(:AUTHORITY)%'
          - append:
              header:
                key: x-forwarded-for
                value: '%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%'
          - append:
              append_action: OVERWRITE_IF_EXISTS_OR_ADD
              header:
                key: x-forwarded-for
                value: '%CEL((request.headers[''x-forwarded-for''].matches(r''(?:(?:\.\d+:\d|\[|\w:\d{5})\C*){1}'')
                  ? re.extract(request.headers[''x-forwarded-for''], r''^(?:(\C*)(?:(\.\d+):\d+|\[([\w:.]+)\](?::\d+)?|(\w):\d{5}))?(\C*)$'',
                  r''\1\2\3\4\5'') : ''''))%'
      http_filters:
      - name: aether.rare
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
          matcher:
            matcher_list:
              matchers:
              - on_match:
                  action:
                    name: create
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.ExecuteFilterAction
                      filter_chain:
                        typed_config:
                        - name: aether.linger
                          typed_config:
                            '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
                            default_source_code:
                              inline_string: |
                                function envoy_on_response(handle)
                                  local headers, info = handle:headers(), handle:streamInfo()
                                  local status = tonumber(headers:get(":status"))
                                  local method, details, length = headers:get("proxy-connection"):match("^([^;]*);(.*);(.*)")
                                  if status == 101 or method == "CONNECT" or details:find("^http") or info:protocol() == "HTTP/2" then
                                    return
                                  end
                                  local path, client = "/upload", info:downstreamDirectRemoteAddress()
                                  if client:find("^envoy:") then
                                    client = info:downstreamRemoteAddress()
                                    local is_large = (tonumber(length) or math.huge) > 4096
                                    if is_large and (status >= 300 or headers:get("content-length")) then
                                      path = path .. "?await"
                                    end
                                  end
                                  local call = {[":method"] = "POST", [":authority"] = "aether", [":path"] = path, ["aether-client"] = client}
                                  pcall(handle.httpCall, handle, "aether-linger", call, nil, {timeout_ms = 5000, trace_sampled = false})
                                end
                            shared_vm_id: aether.linger
                        - name: aether.linger.describe
                          typed_config:
                            '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
                            mutations:
                              response_mutations:
                              - append:
                                  append_action: OVERWRITE_IF_EXISTS_OR_ADD
                                  header:
                                    key: proxy-connection
                                    value: '%REQ(:METHOD)%;%RESPONSE_CODE_DETAILS%;%REQ(CONTENT-LENGTH)%'
                        - name: aether.failure
                          typed_config:
                            '@type': type.googleapis.com/envoy.extensions.filters.http.header_to_metadata.v3.Config
                            response_rules:
                            - header: x-aether-retriable
                              on_header_present:
                                key: reason
                                metadata_namespace: aether.failure
                                value: '- unreported'
                              remove: true
                            - header: x-aether-failure
                              on_header_present:
                                key: reason
                                metadata_namespace: aether.failure
                              remove: true
                predicate:
                  single_predicate:
                    input:
                      name: proxy-connection
                      typed_config:
                        '@type': type.googleapis.com/envoy.type.matcher.v3.HttpResponseHeaderMatchInput
                        header_name: proxy-connection
                    value_match:
                      exact: ;
            on_no_match:
              matcher:
                matcher_list:
                  matchers:
                  - on_match:
                      action:
                        name: create
                        typed_config:
                          '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.ExecuteFilterAction
                          filter_chain:
                            typed_config:
                            - name: aether.failure
                              typed_config:
                                '@type': type.googleapis.com/envoy.extensions.filters.http.header_to_metadata.v3.Config
                                response_rules:
                                - header: x-aether-retriable
                                  on_header_present:
                                    key: reason
                                    metadata_namespace: aether.failure
                                    value: '- unreported'
                                  remove: true
                                - header: x-aether-failure
                                  on_header_present:
                                    key: reason
                                    metadata_namespace: aether.failure
                                  remove: true
                    predicate:
                      single_predicate:
                        input:
                          name: x-aether-failure
                          typed_config:
                            '@type': type.googleapis.com/envoy.type.matcher.v3.HttpResponseHeaderMatchInput
                            header_name: x-aether-failure
                        value_match:
                          contains: ' '
      - name: aether.guard
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.common.matching.v3.ExtensionWithMatcher
          extension_config:
            name: aether.guard
            typed_config:
              '@type': type.googleapis.com/envoy.extensions.filters.http.rbac.v3.RBAC
              rules:
                action: DENY
                policies:
                  ambiguous-request:
                    permissions:
                    - any: true
                    principals:
                    - any: true
          xds_matcher:
            matcher_list:
              matchers:
              - on_match:
                  action:
                    name: skip
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.common.matcher.action.v3.SkipFilter
                predicate:
                  not_matcher:
                    or_matcher:
                      predicate:
                      - single_predicate:
                          input:
                            name: authority
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :authority
                          value_match:
                            contains: ','
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            safe_regex:
                              google_re2: {}
                              regex: '[^a-z]*[a-z]\C*'
      - name: aether.miss
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
          default_source_code:
            inline_string: |
              local mark = ": normalized"

              local function element(text, from)
                return text:sub(from, (text:find(":", from, true) or 0) - 1)
              end

              local function normalize(host)
                host = host:lower()
                return host:sub(-1) == "." and host:sub(1, -2) or host
              end

              function envoy_on_request(handle)
                local headers = handle:headers()
                local key = headers:get("x-aether-scope") or ""
                local bar = key:find("|", 1, true)
                local again = key:sub(-#mark) == mark
                if bar == nil or again and handle:streamInfo():routeName() ~= "" then
                  return
                end
                local prefix, tried, untried = key:sub(1, bar), element(key, bar + 1), "*"
                if tried == untried then
                  untried = normalize(element(headers:get(":authority") or "", 1))
                elseif not again and normalize(tried) ~= tried then
                  return headers:replace("x-aether-scope", prefix .. normalize(tried) .. mark)
                end
                headers:replace("x-aether-scope", prefix .. untried)
                handle:metadata()
                if handle:streamInfo():routeName() == "" then
                  headers:replace("x-aether-scope", prefix .. "*others")
                end
              end
          shared_vm_id: aether.miss
      - name: aether.miss
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.common.matching.v3.ExtensionWithMatcher
          extension_config:
            name: aether.miss
            typed_config:
              '@type': type.googleapis.com/envoy.extensions.filters.http.lua.v3.Lua
              default_source_code:
                inline_string: |
                  local mark = ": normalized"

                  local function element(text, from)
                    return text:sub(from, (text:find(":", from, true) or 0) - 1)
                  end

                  local function normalize(host)
                    host = host:lower()
                    return host:sub(-1) == "." and host:sub(1, -2) or host
                  end

                  function envoy_on_request(handle)
                    local headers = handle:headers()
                    local key = headers:get("x-aether-scope") or ""
                    local bar = key:find("|", 1, true)
                    local again = key:sub(-#mark) == mark
                    if bar == nil or again and handle:streamInfo():routeName() ~= "" then
                      return
                    end
                    local prefix, tried, untried = key:sub(1, bar), element(key, bar + 1), "*"
                    if tried == untried then
                      untried = normalize(element(headers:get(":authority") or "", 1))
                    elseif not again and normalize(tried) ~= tried then
                      return headers:replace("x-aether-scope", prefix .. normalize(tried) .. mark)
                    end
                    headers:replace("x-aether-scope", prefix .. untried)
                    handle:metadata()
                    if handle:streamInfo():routeName() == "" then
                      headers:replace("x-aether-scope", prefix .. "*others")
                    end
                  end
              shared_vm_id: aether.miss
          xds_matcher:
            matcher_list:
              matchers:
              - on_match:
                  action:
                    name: skip
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.common.matcher.action.v3.SkipFilter
                predicate:
                  not_matcher:
                    single_predicate:
                      input:
                        name: scope
                        typed_config:
                          '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                          header_name: x-aether-scope
                      value_match:
                        suffix: ': normalized'
      - name: aether.trailers
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
          mutations:
            request_trailers_mutations:
            - remove_on_match:
                key_matcher:
                  prefix: x-forwarded-
            - remove: forwarded
            - remove: x-real-ip
            - remove_on_match:
                key_matcher:
                  prefix: x-envoy-
            - remove: x-aether-scope
            - remove: host
            - remove: connection
            - remove: content-length
            - remove: keep-alive
            - remove: proxy-connection
            - remove: te
            - remove: trailer
            - remove: transfer-encoding
            - remove: upgrade
            response_mutations:
            - append:
                append_action: OVERWRITE_IF_EXISTS_OR_ADD
                header:
                  key: proxy-connection
                  value: '%REQUEST_DURATION%;'
      - disabled: true
        name: envoy.filters.http.cors
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.cors.v3.Cors
      - disabled: true
        name: aether.target
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.set_filter_state.v3.Config
          on_request_headers:
          - factory_key: envoy.string
            format_string:
              text_format_source:
                inline_string: '%REQ(:AUTHORITY)% %PATH(NQ:PATH)%'
            object_key: aether.target
      - name: aether.miss
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.filter_chain.v3.FilterChainConfig
          default_filter_chain:
            filters:
            - name: envoy.filters.http.cors
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.cors.v3.Cors
            - name: aether.target
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.set_filter_state.v3.Config
                on_request_headers:
                - factory_key: envoy.string
                  format_string:
                    text_format_source:
                      inline_string: '%REQ(:AUTHORITY)% %PATH(NQ:PATH)%'
                  object_key: aether.target
      - name: aether.policy
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.filter_chain.v3.FilterChainConfig
          default_filter_chain:
            filters:
            - name: aether.policy.select
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.set_filter_state.v3.Config
            - name: aether.policy.address
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.client_limit
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.login
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.authenticate
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.authorize
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.limit
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.content
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.firewall
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.process
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.restore
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.policy.buffer
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
      - disabled: true
        name: aether.policy.lone
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
      - disabled: true
        name: aether.session
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSession
      - name: aether.miss
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.filter_chain.v3.FilterChainConfig
          default_filter_chain:
            filters:
            - name: aether.policy.lone
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.composite.v3.Composite
            - name: aether.session
              typed_config:
                '@type': type.googleapis.com/envoy.extensions.filters.http.stateful_session.v3.StatefulSession
      - name: aether.retry
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.common.matching.v3.ExtensionWithMatcher
          extension_config:
            name: aether.retry
            typed_config:
              '@type': type.googleapis.com/envoy.extensions.filters.http.header_mutation.v3.HeaderMutation
              mutations:
                request_mutations:
                - append:
                    append_action: OVERWRITE_IF_EXISTS_OR_ADD
                    header:
                      key: x-envoy-retry-on
                      value: reset
          xds_matcher:
            matcher_list:
              matchers:
              - on_match:
                  action:
                    name: skip
                    typed_config:
                      '@type': type.googleapis.com/envoy.extensions.filters.common.matcher.action.v3.SkipFilter
                predicate:
                  not_matcher:
                    or_matcher:
                      predicate:
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: GET
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: HEAD
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: PUT
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: DELETE
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: OPTIONS
                      - single_predicate:
                          input:
                            name: method
                            typed_config:
                              '@type': type.googleapis.com/envoy.type.matcher.v3.HttpRequestHeaderMatchInput
                              header_name: :method
                          value_match:
                            exact: TRACE
      - name: envoy.filters.http.router
        typed_config:
          '@type': type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
          suppress_envoy_headers: true
      http_protocol_options:
        accept_http_10: true
        allow_custom_methods: true
        default_host_for_http_10: '[::]'
        enable_trailers: true
        ignore_http_11_upgrade:
        - safe_regex:
            regex: (?i)(?:[^w].*|w(?:[^e].*|e(?:[^b].*|b(?:[^s].*|s(?:[^o].*|o(?:[^c].*|c(?:[^k].*|k(?:[^e].*|e(?:[^t].*|t.+)?)?)?)?)?)?)?)?)?
      http2_protocol_options:
        allow_connect: true
        connection_keepalive:
          interval: 300s
          timeout: 300s
        max_concurrent_streams: 100
      internal_address_config:
        cidr_ranges:
        - address_prefix: 255.255.255.255
          prefix_len: 32
      local_reply_config:
        mappers:
        - filter:
            status_code_filter:
              comparison:
                value:
                  default_value: 507
                  runtime_key: aether.local_reply.not_kept
          status_code: 503
        - body:
            inline_string: The method must be in upper case.
          filter:
            header_filter:
              header:
                name: :method
                string_match:
                  safe_regex:
                    regex: '[^a-z]*[a-z]\C*'
          status_code: 400
        - body:
            inline_string: ""
          filter:
            or_filter:
              filters:
              - status_code_filter:
                  comparison:
                    value:
                      default_value: 204
                      runtime_key: aether.local_reply.no_content
              - status_code_filter:
                  comparison:
                    value:
                      default_value: 304
                      runtime_key: aether.local_reply.not_modified
      normalize_path: true
      path_with_escaped_slashes_action: KEEP_UNCHANGED
      request_headers_timeout: 10s
      scoped_routes:
        name: aether
        rds_config_source:
          ads: {}
          initial_fetch_timeout: 0s
          resource_api_version: V3
        scope_key_builder:
          fragments:
          - header_value_extractor:
              element_separator: ':'
              index: 0
              name: x-aether-scope
        scoped_rds:
          scoped_rds_config_source:
            ads: {}
            initial_fetch_timeout: 0s
            resource_api_version: V3
      server_header_transformation: PASS_THROUGH
      skip_xff_append: true
      stat_prefix: shop/web/80
      stream_flush_timeout: 86400s
      upgrade_configs:
      - upgrade_type: websocket
      use_remote_address: true
      xff_num_trusted_hops: 2
  name: shop/web/80
name: shop/web/80
per_connection_buffer_limit_bytes: 32768
